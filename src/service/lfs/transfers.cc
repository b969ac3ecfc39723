#include "service/lfs/transfers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/housekeeping/quotas.h"
#include "cluster/meta/catalog.h"
#include "cluster/node.h"
#include "net/hop.h"
#include "net/side_tasks.h"
#include "objects/lfs_doubt.h"
#include "objects/lfs_store.h"
#include "objects/object_store.h"
#include "offload/lfs_bucket.h"
#include "service/authorize.h"
#include "service/lfs/file_verifier.h"
#include "service/lfs/upload_space.h"
#include "service/quota_guard.h"
#include "service/read_repository.h"
#include "txn/blocking.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"

namespace quorate::service {
namespace {

using objects::kLfsPieceBytes;

void CountLfsBytes(const Services& services, const std::string& operation, std::size_t bytes) {
  services.deps.metrics
      .GetCounter("quorate_lfs_bytes_total", "Bytes of LFS files that clients sent or got.",
                  {{"operation", operation}})
      .Add(static_cast<double>(bytes));
}

// Blocks.
bool HasLfsBytes(const Services& services, cluster::Repository& repository, const Sha256Digest& id,
                 std::uint64_t size) {
  const Result<std::uint64_t> found =
      services.deps.files.FileSize(repository.objects().lfs().PathOf(id));
  return found && *found == size;
}

// Blocks. Returns the record only if the bucket has the file.
Result<std::optional<txn::LfsFile>> FindInBucket(const Services& services,
                                                 cluster::Repository& repository,
                                                 const Sha256Digest& id) {
  if (services.deps.lfs_bucket == nullptr) {
    return std::optional<txn::LfsFile>();
  }
  const auto file =
      QUORATE_TRY(txn::FindLfsFile(QUORATE_TRY(repository.transactions().LocalSnapshot()), id));
  return file && file->is_in_bucket() ? file : std::nullopt;
}

// One upload. It reads the next piece from the client while the pool hashes and writes the last one.
class LfsIntake {
 public:
  LfsIntake(const Services& services, cluster::Repository& repository, const LfsUpload& upload)
      : services_(services), repository_(repository), upload_(upload) {}

  Awaitable<Status> Run(const std::string& actor) {
    Status status = co_await net::OnPool(
        services_.deps.lfs_bytes, [this] { return space_->Ensure(upload_.size.value_or(0)); });
    if (status) {
      status = co_await ReceiveAll();
    }
    if (status) {
      status =
          co_await net::OnPool(services_.deps.lfs_waits, [this, &actor] { return Commit(actor); });
    }
    // On the pool, because it may delete a file.
    co_await net::OnPool(services_.deps.lfs_bytes, [this] {
      receiver_.reset();
      space_.reset();
      return true;
    });
    co_return status;
  }

 private:
  Awaitable<Status> ReceiveAll() {
    net::SideTasks writer(co_await asio::this_coro::executor);
    Status read = Ok();
    std::string next;
    while (read && written_ && !ended_) {
      read = co_await Fill(next);
      co_await writer.Join();
      if (read && written_) {
        piece_.swap(next);
        writer.Start([this]() -> Awaitable<void> {
          written_ =
              co_await net::OnPool(services_.deps.lfs_bytes, [this] { return WritePiece(); });
        });
      }
    }
    co_await writer.Join();
    co_return read ? written_ : read;
  }

  Awaitable<Status> Fill(std::string& piece) {
    piece.clear();
    piece.reserve(std::min<std::uint64_t>(upload_.size.value_or(kLfsPieceBytes), kLfsPieceBytes));
    while (piece.size() < kLfsPieceBytes && !ended_) {
      if (unread_.empty()) {
        const Result<std::string_view> bytes = co_await upload_.read();
        if (!bytes) {
          co_return bytes.error();
        }
        unread_ = *bytes;
        ended_ = unread_.empty();
      }
      const std::string_view taken = unread_.substr(0, kLfsPieceBytes - piece.size());
      piece += taken;
      unread_.remove_prefix(taken.size());
    }
    co_return Ok();
  }

  // Blocks. A file that has a record adds nothing, and may repair a lost one.
  Status CheckQuota() {
    received_ += piece_.size();
    const std::uint64_t size = std::max(received_, upload_.size.value_or(0));
    Status fits = size <= recorded_ ? Ok() : quota_.Check(repository_.transactions(), size);
    if (!fits) {
      const txn::Snapshot snapshot = QUORATE_TRY(repository_.transactions().LocalSnapshot());
      recorded_ = QUORATE_TRY(txn::FindLfsFile(snapshot, upload_.id)).value_or(txn::LfsFile()).size;
    }
    return size <= recorded_ ? Ok() : fits;
  }

  // Blocks. An upload that has announced no size reserves each piece.
  Status WritePiece() {
    QUORATE_TRY(CheckQuota());
    if (receiver_ == nullptr) {
      // The commit would refuse a purged file only after its bytes have reached the disks.
      QUORATE_TRY(txn::CheckBringsNoPurged(QUORATE_TRY(repository_.transactions().LocalSnapshot()),
                                           upload_.id));
      receiver_ = repository_.objects().lfs().NewReceiver(upload_.id, upload_.size);
    }
    QUORATE_TRY(space_->Ensure(piece_.size()));
    CountLfsBytes(services_, "upload", piece_.size());
    QUORATE_TRY(receiver_->Write(piece_));
    space_->Release(piece_.size());
    return Ok();
  }

  // Blocks. A file that has a record gets no entry, so neither an entry nor its majority shows that the replicas have
  // these bytes. Their copies may be damaged although this node's is intact.
  Status Commit(const std::string& actor) {
    objects::LfsStore& lfs = repository_.objects().lfs();
    const std::optional<txn::LfsFile> known = QUORATE_TRY(
        txn::FindLfsFile(QUORATE_TRY(repository_.transactions().LocalSnapshot()), upload_.id));
    const bool is_repeated = known && !known->is_in_bucket();
    if (is_repeated && !HasLfsBytes(services_, repository_, known->id, known->size)) {
      lfs.NoteLost(known->id);  // Clients are asked for it until a majority has it.
    }
    const bool spreads = is_repeated || lfs.IsLost(upload_.id);
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.push_back(QUORATE_TRY(receiver_->Finish()));
    if (const std::string& small = files.front()->record().inline_bytes;
        is_repeated && !small.empty()) {
      QUORATE_TRY(ReplaceCopy(small));
    }
    QUORATE_TRY(
        txn::CommitLfsFiles(repository_.transactions(), repository_.id(), std::move(files), actor,
                            services_.deps.node.wall_clock().corrected().WallUnix().count()));
    return spreads ? repository_.SpreadLfsFile(upload_.id) : Ok();
  }

  // Blocks. The receiver has done this for a large file, but leaves a small one to its entry.
  Status ReplaceCopy(const std::string& bytes) {
    const objects::NamedPack file{.digest = upload_.id,
                                  .entry = repository_.transactions().status().applied,
                                  .kind = objects::PackKind::kLfsFile};
    return repository_.objects().lfs().Copy(file, [&](std::uint64_t offset) -> Result<std::string> {
      return bytes.substr(std::min<std::uint64_t>(offset, bytes.size()));
    });
  }

  const Services& services_;
  cluster::Repository& repository_;
  const LfsUpload& upload_;
  std::string_view unread_;  // Of the last read().
  bool ended_ = false;
  Status written_ = Ok();

  // The pool uses these, one task at a time.
  std::string piece_;
  QuotaGuard quota_;
  std::uint64_t received_ = 0;
  std::uint64_t recorded_ =
      0;  // The size in the record of the file, once CheckQuota() has found one.
  std::unique_ptr<UploadSpace::Reservation> space_ =
      std::make_unique<UploadSpace::Reservation>(services_.lfs_space);
  std::unique_ptr<objects::LfsReceiver> receiver_;
};

}  // namespace

Awaitable<Result<LfsSizes>> FindLfsSizes(const Services& services, const RequestContext& context,
                                         cluster::Repository& repository,
                                         std::vector<Sha256Digest> ids) {
  Status allowed =
      Authorize(services.deps.node.access(), context, Action::kRead, repository.name());
  if (!allowed) {
    co_return std::move(allowed).error();
  }
  auto find = [&ids](const RepositoryView& view) -> Result<LfsSizes> {
    LfsSizes sizes;
    sizes.reserve(ids.size());
    for (const Sha256Digest& id : ids) {
      const std::optional<txn::LfsFile> file = QUORATE_TRY(txn::FindLfsFile(view.snapshot, id));
      sizes.push_back(file ? std::optional(file->size) : std::nullopt);
    }
    return sizes;
  };
  co_return co_await ReadRepository(services, repository, std::move(find));
}

Status CheckLfsSize(const Services& services, std::uint64_t size) {
  if (size > services.options.lfs_file_bytes_max) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the file has {} bytes, and limits.object_bytes allows {}", size,
                             services.options.lfs_file_bytes_max));
  }
  return Ok();
}

Awaitable<Status> CheckLfsQuota(const Services& services, const std::string& name,
                                cluster::Repository* repository, std::uint64_t bytes) {
  cluster::Node& node = services.deps.node;
  if (!node.access().has_quotas()) {
    co_return Ok();
  }
  auto check = [&]() -> Status {
    if (repository != nullptr) {
      return QuotaGuard().Check(repository->transactions(), bytes);
    }
    QUORATE_TRY(txn::AwaitSnapshot(node.meta()));
    txn::Transaction restore_test = QUORATE_TRY(node.meta().Begin({}));
    QUORATE_TRY(cluster::CheckRepositoryCount(restore_test, name));
    return txn::Usage{.limits = node.quotas().LimitsOfNew(name)}.CheckFits(bytes);
  };
  co_return co_await net::OnPool(services.deps.lfs_waits, std::move(check));
}

Awaitable<Status> AdmitLfsUploads(const Services& services, cluster::Repository* repository,
                                  std::uint64_t bytes) {
  return net::OnPool(services.deps.lfs_bytes, [&services, repository, bytes]() -> Status {
    QUORATE_TRY(services.lfs_space.CheckFits(bytes));
    return repository == nullptr ? Ok()
                                 : services.deps.node.repositories().CheckWritable(*repository);
  });
}

bool LacksLfsBytes(const Services& services, cluster::Repository& repository,
                   const Sha256Digest& id, std::uint64_t size) {
  // The disk comes first, because the bytes leave it after the record has changed.
  const bool is_lost_here =
      !HasLfsBytes(services, repository, id, size) || repository.objects().lfs().IsLost(id);
  const auto moved = FindInBucket(services, repository, id);
  return moved && *moved ? services.deps.lfs_bucket->IsDamaged(**moved) : is_lost_here;
}

Awaitable<std::optional<std::string>> FindLfsLink(const Services& services,
                                                  cluster::Repository& repository,
                                                  Sha256Digest id) {
  if (services.deps.lfs_bucket == nullptr || !services.deps.lfs_bucket->signs_links()) {
    co_return std::nullopt;
  }
  // The credentials may come from a service.
  co_return co_await net::OnPool(services.deps.lfs_waits, [&]() -> std::optional<std::string> {
    const auto moved = FindInBucket(services, repository, id);
    return moved && *moved ? services.deps.lfs_bucket->FindLink(**moved) : std::nullopt;
  });
}

Awaitable<Status> ReceiveLfsFile(const Services& services, const RequestContext& context,
                                 cluster::Repository& repository, const LfsUpload& upload) {
  const Result<Admission::Grant> permit =
      co_await services.admission.Admit(WorkClass::kLfsUpload, upload.client, std::stop_token());
  if (!permit) {
    co_return permit.error();
  }
  Status allowed =
      Authorize(services.deps.node.access(), context, Action::kPush, repository.name());
  if (!allowed) {
    co_return allowed;
  }
  LfsIntake intake(services, repository, upload);
  co_return co_await intake.Run(context.actor);
}

Awaitable<Result<LfsDownload>> LfsDownload::Open(const Services& services,
                                                 cluster::Repository& repository, Sha256Digest id,
                                                 std::uint64_t size, net::Client& client) {
  Result<Admission::Grant> permit =
      co_await services.admission.Admit(WorkClass::kLfsDownload, client, std::stop_token());
  if (!permit) {
    co_return std::move(permit).error();
  }
  LfsDownload download(services, repository, id, size, *std::move(permit));
  const bool looks_intact = co_await net::OnPool(services.deps.lfs_bytes, [&] {
    download.Locate();
    return download.in_bucket_ || (!objects::IsLfsFileDoubted(download.path()) &&
                                   HasLfsBytes(services, repository, id, size));
  });
  if (!looks_intact) {
    const Status verified = co_await download.Verify();
    if (!verified) {
      co_return verified.error();
    }
  }
  co_return download;
}

Awaitable<Result<std::string>> LfsDownload::Read(std::uint64_t offset, std::uint64_t end) {
  Result<std::string> piece = co_await ReadOnce(offset, end);
  // Only the id decides between damaged bytes and missing or damaged checksums. The first hash may have passed the place
  // before it was damaged.
  for (int hashes = 0; hashes < 2 && !piece && piece.error().code() == Code::kCorruption;
       ++hashes) {
    const Status verified = co_await Verify();
    if (!verified) {
      co_return verified.error();
    }
    if (offset > 0 && missed_damage_) {
      break;
    }
    piece = co_await ReadOnce(offset, end);
  }
  co_return piece;
}

Awaitable<Result<std::string>> LfsDownload::ReadOnce(std::uint64_t offset, std::uint64_t end) {
  if (offset == 0 && end == size_) {
    hasher_ = std::make_unique<Sha256Hasher>();
  }
  Result<std::optional<std::string>> here =
      co_await net::OnPool(services_.deps.lfs_bytes, [&] { return ReadHere(offset, end); });
  if (!here) {
    co_return std::move(here).error();
  }
  if (*here) {
    co_return **std::move(here);
  }
  if (!in_bucket_) {
    co_return Damage();
  }
  const auto fetch = [&](auto done) {
    services_.deps.lfs_bucket->Fetch(repository_.partition(), in_bucket_.value(), offset,
                                     std::move(done));
  };
  const Result<offload::SharedBlock> block =
      co_await net::AwaitCallback<Result<offload::SharedBlock>>(fetch);
  if (!block) {
    co_return block.error();
  }
  // The whole rest of the block, because the cache may not have taken it.
  co_return co_await net::OnPool(services_.deps.lfs_bytes, [&] {
    return Check((*block)->substr(offset % offload::kBlockBytes, end - offset), offset);
  });
}

Awaitable<Status> LfsDownload::Verify() {
  held_.reset();
  piece_check_.reset();
  Status verified = Ok();
  if (!in_bucket_) {
    using enum FileVerifier::Reason;
    const auto start = [this](auto done) {
      services_.lfs_verifier.Verify(
          {.store = repository_.objects().lfs(),
           .id = id_,
           .reason = std::exchange(lacks_checksums_, false) ? kNoChecksums : kDoubt,
           .closing = repository_.closing(),
           .repair =
               [this](const std::stop_token& cancelled) {
                 return repository_.RepairLfsFile(id_, cancelled);
               }},
          std::move(done));
    };
    Result<std::string> checksums = co_await net::AwaitCallback<Result<std::string>>(start);
    if (checksums) {
      piece_check_.emplace(id_, size_, *std::move(checksums));
    } else {
      verified = checksums.error();
    }
  }
  // A file that has moved to the bucket needs no repair here.
  co_return co_await net::OnPool(services_.deps.lfs_bytes, [&] {
    Locate();
    return in_bucket_ ? Ok() : verified;
  });
}

// Blocks. A replica that has moved away has no state, so the last answer stays.
void LfsDownload::Locate() {
  if (const auto moved = FindInBucket(services_, repository_, id_);
      moved && !repository_.closing().stop_requested()) {
    in_bucket_ = *moved;
  }
}

// Blocks. A mapping keeps the file if the replica moves away. Only then is it read, so a purge still ends the download.
Result<std::string> LfsDownload::ReadPiece(std::uint64_t offset) {
  if (held_ == nullptr && offset + kLfsPieceBytes < size_) {
    if (auto mapped = env::MappedFile::Open(path()); mapped && (*mapped)->bytes().size() == size_) {
      held_ = *std::move(mapped);
    }
  }
  Result<std::string> piece = repository_.objects().lfs().Read(id_, offset, kLfsPieceBytes);
  if (piece || held_ == nullptr || !repository_.closing().stop_requested()) {
    return piece;
  }
  std::string kept(held_->bytes().substr(offset, kLfsPieceBytes));
  return held_->failed() ? piece : std::move(kept);
}

// Blocks. Returns nullopt if the checksums do not confirm the bytes.
Result<std::optional<std::string>> LfsDownload::ReadFromDisk(std::uint64_t offset,
                                                             std::size_t size_max) {
  if (!piece_check_) {
    std::string checksums = services_.lfs_verifier.FindChecksums(path());
    lacks_checksums_ = checksums.empty();
    piece_check_.emplace(id_, size_, std::move(checksums));
  }
  std::optional<std::string> piece = QUORATE_TRY(piece_check_->ReadPiece(
      offset / kLfsPieceBytes, [this](std::uint64_t at) { return ReadPiece(at); }));
  if (!piece) {
    return piece;
  }
  if (size_ <= kLfsPieceBytes) {
    hasher_.reset();  // The check has hashed the whole file.
  }
  return std::optional(
      QUORATE_TRY(Check((*std::move(piece)).substr(offset % kLfsPieceBytes, size_max), offset)));
}

// Blocks. Returns nullopt if the piece must come from the bucket, or the file on the disk must be verified.
Result<std::optional<std::string>> LfsDownload::ReadHere(std::uint64_t offset, std::uint64_t end) {
  const std::size_t size_max = std::min<std::uint64_t>(end - offset, kLfsPieceBytes);
  if (in_bucket_) {
    Locate();  // A purge ends the download.
  }
  if (!in_bucket_) {
    Result<std::optional<std::string>> piece = ReadFromDisk(offset, size_max);
    if (!piece && !missed_damage_) {
      Locate();
    }
    if (!in_bucket_) {
      return piece;
    }
    held_.reset();
  }
  std::optional<std::string> cached =
      services_.deps.lfs_bucket->ReadCached(repository_.partition(), *in_bucket_, offset, size_max);
  return cached ? std::optional(QUORATE_TRY(Check(*std::move(cached), offset))) : std::nullopt;
}

// Blocks.
Result<std::string> LfsDownload::Check(std::string piece, std::uint64_t offset) {
  if (hasher_ != nullptr) {
    hasher_->Update(piece);
  }
  const bool is_last = offset + piece.size() == size_;
  if (piece.empty() || (is_last && hasher_ != nullptr && hasher_->Finish() != id_)) {
    if (in_bucket_) {
      services_.deps.lfs_bucket->NoteWrongBytes(*in_bucket_);
    }
    missed_damage_ = true;
    return Damage();
  }
  CountLfsBytes(services_, "download", piece.size());
  return piece;
}

Error LfsDownload::Damage() const {
  return {Code::kCorruption, fmt::format("LFS file {} is damaged {}", id_.ToHex(),
                                         in_bucket_ ? "in the bucket" : "on this node")};
}

std::string LfsDownload::path() const {
  return repository_.objects().lfs().PathOf(id_);
}

}  // namespace quorate::service
