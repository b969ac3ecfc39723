#include "mirror/lfs_files.h"

#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "git/object/lfs_pointer.h"
#include "git/object/small_blobs.h"
#include "git/object/source_faults.h"
#include "mirror/lfs_client.h"
#include "mirror/lfs_config.h"
#include "objects/lfs_store.h"
#include "service/lfs/transfers.h"
#include "service/lfs/upload_space.h"
#include "service/quota_guard.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"

namespace quorate::mirror {
namespace {

using Cause = MissingFiles::Cause;

void LeaveOutLfsFiles(const std::string& why, Outcome& outcome) {
  outcome.left_out = JoinReasons(outcome.left_out, "cannot copy LFS files: " + why);
  outcome.basis.clear();
}

std::string ExampleOfFile(const Sha256Digest& id, std::string_view reason) {
  return fmt::format("{:.12}{}", id.ToHex(), reason.empty() ? "" : fmt::format(" ({})", reason));
}

class LfsCopier {
 public:
  LfsCopier(Run& run, cluster::Repository& repository, const History& history, Outcome& outcome)
      : run_(run),
        services_(run.worker().services()),
        repository_(repository),
        history_(history),
        client_(run, history.scratch),
        outcome_(outcome) {}

  // Returns the files that are missing from that part of the history.
  Result<MissingFiles> Copy(bool is_whole);

 private:
  Status Add(const git::LfsPointer& pointer);
  Status Flush();
  Status NoteFailedBatch(const LfsSizes& files, const Error& failure);
  Status NoteMissing(const Sha256Digest& id, std::string_view reason);
  Status NoteUncopied(const Sha256Digest& id, std::string_view reason);
  void NoteApiFailure(const std::string& why);
  Status NoteFault(const Sha256Digest& id, int status);
  Status Download(const git::LfsPointer& file, const LfsActions& actions);
  Status Upload(const git::LfsPointer& file, const LfsActions& actions);

  Run& run_;
  const service::Services& services_;
  cluster::Repository& repository_;
  const History& history_;
  LfsClient client_;
  Outcome& outcome_;
  LfsSizes waiting_;
  std::uint64_t waiting_bytes_ = 0;
  MissingFiles missing_;
  std::optional<bool> is_elsewhere_;  // Whether .lfsconfig names another server.
};

Status LfsCopier::Add(const git::LfsPointer& pointer) {
  constexpr std::size_t kBatchFiles = 100;
  constexpr std::uint64_t kBatchBytes = 1 << 30;  // The links of a batch expire.
  const std::optional<txn::LfsFile> stored =
      QUORATE_TRY(FindStoredLfsFile(repository_, pointer.id));
  if (run_.mirror().skips_lfs) {
    missing_.cause = Cause::kLeftOut;
    return stored && !run_.mirror().pushes ? Ok() : NoteMissing(pointer.id, "");
  }
  if (stored.has_value() == run_.mirror().pushes) {
    waiting_.emplace(pointer.id, stored ? stored->size : pointer.size);
    waiting_bytes_ += pointer.size;
  } else if (!stored) {
    return NoteMissing(pointer.id, "it was not uploaded, or was removed");
  }
  return waiting_.size() < kBatchFiles && waiting_bytes_ < kBatchBytes ? Ok() : Flush();
}

Status LfsCopier::NoteMissing(const Sha256Digest& id, std::string_view reason) {
  if (++missing_.count == 1) {
    missing_.example = ExampleOfFile(id, reason);
  }
  return Ok();
}

Status LfsCopier::NoteUncopied(const Sha256Digest& id, std::string_view reason) {
  if (missing_.cause == Cause::kSingleFiles) {
    missing_.cause = Cause::kNotCopied;
    missing_.example = ExampleOfFile(id, reason);
  }
  return NoteMissing(id, reason);
}

void LfsCopier::NoteApiFailure(const std::string& why) {
  if (std::exchange(missing_.cause, Cause::kApiFails) != Cause::kApiFails) {
    LeaveOutLfsFiles(why, outcome_);
  }
}

Status LfsCopier::NoteFault(const Sha256Digest& id, int status) {
  if (git::JudgeLfsFile(status) == git::LfsFault::kFileRefused) {
    NoteApiFailure(fmt::format("the LFS server answers {} for {}", status, id.ToHex()));
  }
  const std::string_view fault = git::DescribeLfsFault(git::JudgeLfsFile(status));
  const std::string reason =
      status < 300 ? std::string(fault) : fmt::format("{}: HTTP {}", fault, status);
  return git::JudgeLfsFile(status) == git::LfsFault::kFileLost ? NoteMissing(id, reason)
                                                               : NoteUncopied(id, reason);
}

// References wait for a target, and for a source whose fault may pass.
Status LfsCopier::NoteFailedBatch(const LfsSizes& files, const Error& failure) {
  const bool has_no_api = failure.code() == Code::kNotFound;
  const std::string why =
      fmt::format("{}; if {} has no LFS API, set \"lfs\": false to leave the files out",
                  failure.message(), run_.mirror().pushes ? "the target" : "the source");
  if (run_.mirror().pushes || !(has_no_api || failure.code() == Code::kPermissionDenied)) {
    return Error(failure.code(), why);
  }
  if (!is_elsewhere_) {
    is_elsewhere_ =
        QUORATE_TRY(NamesOtherLfsServer(history_.scratch, history_.name, history_.theirs));
  }
  if (!*is_elsewhere_) {
    QUORATE_TRY(has_no_api ? Ok() : Error(failure.code(), why));
    NoteApiFailure(why);
  }
  for (const auto& [id, size] : files) {
    QUORATE_TRY(NoteUncopied(
        id, *is_elsewhere_ ? ".lfsconfig names another server" : "the source has no LFS API"));
  }
  return Ok();
}

Status LfsCopier::Flush() {
  const LfsSizes files = std::exchange(waiting_, {});
  waiting_bytes_ = 0;
  if (files.empty()) {
    return Ok();
  }
  const bool pushes = run_.mirror().pushes;
  const auto batch = client_.Batch(pushes ? "upload" : "download", files);
  if (!batch) {
    return NoteFailedBatch(files, batch.error());
  }
  for (const auto& [id, actions] : *batch) {
    const git::LfsPointer file{.id = id, .size = files.at(id)};
    if (Status copied = pushes ? Upload(file, actions) : Download(file, actions); !copied) {
      return std::move(copied).error().Wrap("LFS file " + id.ToHex());
    }
  }
  return Ok();
}

Status LfsCopier::Download(const git::LfsPointer& file, const LfsActions& actions) {
  if (actions.transfer.url.empty()) {
    return NoteFault(file.id, actions.refusal);
  }
  if (const Status fits = service::CheckLfsSize(services_, file.size); !fits) {
    return NoteUncopied(file.id, fits.error().message());
  }
  QUORATE_TRY(run_.node().repositories().CheckWritable(repository_));
  QUORATE_TRY(service::QuotaGuard().Check(repository_.transactions(), file.size));
  service::UploadSpace::Reservation space(services_.lfs_space);
  QUORATE_TRY(space.Ensure(file.size));
  const auto receiver = repository_.objects().lfs().NewReceiver(file.id, file.size);
  std::uint64_t arrived = 0;
  const auto write = [&](std::string_view bytes) -> Status {
    arrived += bytes.size();
    QUORATE_TRY(receiver->Write(bytes));
    space.Release(bytes.size());
    return Ok();
  };
  Result<int> answer = client_.Download(actions.transfer, write);
  if (arrived > file.size) {
    return NoteUncopied(file.id, git::DescribeLfsFault(git::LfsFault::kFileNotIntact));
  }
  const int status = QUORATE_TRY(std::move(answer));
  auto checked = receiver->Finish();
  if (!checked && checked.error().code() == Code::kInvalidArgument) {
    return NoteFault(file.id, status);
  }
  std::vector<std::unique_ptr<objects::QuarantinedPack>> received;
  received.push_back(QUORATE_TRY(std::move(checked)));
  ++outcome_.lfs_files;
  return txn::CommitLfsFiles(repository_.transactions(), repository_.id(), std::move(received),
                             run_.context().actor, services_.deps.node.wall_clock().Now().count());
}

Status LfsCopier::Upload(const git::LfsPointer& file, const LfsActions& actions) {
  if (actions.transfer.url.empty()) {
    return Ok();
  }
  run_.WatchLfsFile(file.id);
  QUORATE_TRY(run_.CheckNothingRemoved());
  net::Fiber& fiber = run_.worker().fiber();
  service::LfsDownload stored = QUORATE_TRY(fiber.Await<Result<service::LfsDownload>>([&] {
    return service::LfsDownload::Open(services_, repository_, file.id, file.size,
                                      run_.worker().client());
  }));
  std::uint64_t offset = 0;
  const auto next = [&]() -> Result<std::string> {
    if (offset == file.size) {
      return std::string();
    }
    std::string piece = QUORATE_TRY(
        fiber.Await<Result<std::string>>([&] { return stored.Read(offset, file.size); }));
    offset += piece.size();
    return piece;
  };
  const http_client::BodySource body{
      .next = next, .size = file.size, .silence_max = std::chrono::minutes(2)};
  QUORATE_TRY(client_.Send(
      actions.transfer,
      {.method = "PUT", .headers = {"content-type: application/octet-stream"}, .source = &body}));
  run_.WatchLfsFile(std::nullopt);
  if (!actions.verify.url.empty()) {
    QUORATE_TRY(client_.Post(
        actions.verify, fmt::format(R"({{"oid":"{}","size":{}}})", file.id.ToHex(), file.size)));
  }
  ++outcome_.lfs_files;
  return Ok();
}

Result<MissingFiles> LfsCopier::Copy(bool is_whole) {
  git::SmallBlobReader reader([this](std::string_view /*path*/, std::string_view content) {
    const std::optional<git::LfsPointer> pointer = git::ParseLfsPointer(content);
    return pointer && pointer->size > 0 ? Add(*pointer) : Ok();
  });
  const service::ScratchRepository::Job search{.repository = history_.name,
                                               .arguments = git::SmallBlobReader::ListArguments(),
                                               .feed = std::bind_front(history_.feed, is_whole),
                                               .then = git::SmallBlobReader::ReadArguments()};
  QUORATE_TRY(history_.scratch.Run(
      search, [&reader](std::string_view piece) { return reader.Feed(piece); }));
  QUORATE_TRY(Flush());
  return missing_;
}

// Returns all files that the mirror misses afterwards.
Result<MissingFiles> CopyDueFiles(Run& run, cluster::Repository& repository, const History& history,
                                  Outcome& outcome) {
  const auto copy = [&](bool is_whole) {
    return LfsCopier(run, repository, history, outcome).Copy(is_whole);
  };
  MissingFiles all = run.missing();
  if (run.searches_all()) {
    Result<MissingFiles> found = copy(/*is_whole=*/true);
    if (found || run.is_manual()) {
      return found;
    }
    // A failed retry of old files must not hold back new commits.
    LeaveOutLfsFiles(found.error().message(), outcome);
    all.cause = Cause::kApiFails;
  }
  const MissingFiles added = QUORATE_TRY(copy(/*is_whole=*/false));
  all.count += added.count;
  // A lost file must not hide one that could not be copied.
  if (added.count > 0 && (all.cause != Cause::kNotCopied || added.cause != Cause::kSingleFiles)) {
    all.cause = all.cause == Cause::kApiFails ? all.cause : added.cause;
    all.example = added.example;
  }
  return all;
}

}  // namespace

void NoteUncopiedFiles(const MissingFiles& missing, Outcome& outcome) {
  if (missing.cause == Cause::kNotCopied) {
    LeaveOutLfsFiles(missing.example + R"(; set "lfs": false to leave the files out)", outcome);
  }
}

Status CopyLfsFiles(Run& run, cluster::Repository& repository, const History& history,
                    Outcome& outcome) {
  const MissingFiles& before = run.missing();
  MissingFiles after = QUORATE_TRY(CopyDueFiles(run, repository, history, outcome));
  after.since_unix =
      after.count > before.count ? run.node().wall_clock().NowSeconds() : before.since_unix;
  outcome.warning = WarnOfMissing(run.mirror(), after);
  NoteUncopiedFiles(after, outcome);
  return WriteMissingFiles(repository, run.mirror().id, before, after);
}

}  // namespace quorate::mirror
