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
#include "mirror/lfs_client.h"
#include "objects/lfs_store.h"
#include "service/lfs/transfers.h"
#include "service/lfs/upload_space.h"
#include "service/quota_guard.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"

namespace quorate::mirror {
namespace {

class LfsCopier {
 public:
  LfsCopier(Run& run, cluster::Repository& repository, service::ScratchRepository& scratch,
            Outcome& outcome)
      : run_(run),
        services_(run.worker().services()),
        repository_(repository),
        client_(run, scratch),
        outcome_(outcome) {}

  Status Add(const git::LfsPointer& pointer);
  Status Flush();

 private:
  void NoteMissing(std::size_t files);
  Status Download(const git::LfsPointer& file, const LfsLink& link);
  Status Upload(const git::LfsPointer& file, const LfsActions& actions);

  Run& run_;
  const service::Services& services_;
  cluster::Repository& repository_;
  LfsClient client_;
  Outcome& outcome_;
  LfsSizes waiting_;
  std::uint64_t waiting_bytes_ = 0;
  std::size_t missing_ = 0;
};

Status LfsCopier::Add(const git::LfsPointer& pointer) {
  constexpr std::size_t kBatchFiles = 100;
  constexpr std::uint64_t kBatchBytes = 1 << 30;  // The links of a batch expire.
  const std::optional<txn::LfsFile> stored =
      QUORATE_TRY(FindStoredLfsFile(repository_, pointer.id));
  if (stored.has_value() == run_.mirror().pushes) {
    waiting_.emplace(pointer.id, stored ? stored->size : pointer.size);
    waiting_bytes_ += pointer.size;
  } else if (!stored) {
    NoteMissing(1);
  }
  return waiting_.size() < kBatchFiles && waiting_bytes_ < kBatchBytes ? Ok() : Flush();
}

void LfsCopier::NoteMissing(std::size_t files) {
  missing_ += files;
  outcome_.warning =
      fmt::format("{} lacks {} of the LFS files; `quorate lfs list --missing` names them",
                  run_.mirror().pushes ? "this server" : "the source", missing_);
}

Status LfsCopier::Flush() {
  const LfsSizes files = std::exchange(waiting_, {});
  waiting_bytes_ = 0;
  if (files.empty()) {
    return Ok();
  }
  const bool pushes = run_.mirror().pushes;
  auto batch = client_.Batch(pushes ? "upload" : "download", files);
  if (!batch && !pushes && batch.error().code() == Code::kNotFound) {
    NoteMissing(files.size());
    return Ok();
  }
  for (const auto& [id, actions] : QUORATE_TRY(std::move(batch))) {
    const git::LfsPointer file{.id = id, .size = files.at(id)};
    if (Status copied = pushes ? Upload(file, actions) : Download(file, actions.transfer);
        !copied) {
      return std::move(copied).error().Wrap("LFS file " + id.ToHex());
    }
  }
  return Ok();
}

Status LfsCopier::Download(const git::LfsPointer& file, const LfsLink& link) {
  if (link.url.empty()) {
    NoteMissing(1);
    return Ok();
  }
  QUORATE_TRY(service::CheckLfsSize(services_, file.size));
  QUORATE_TRY(run_.node().CheckWritable(repository_));
  QUORATE_TRY(service::QuotaGuard().Check(repository_.transactions(), file.size));
  service::UploadSpace::Reservation space(services_.lfs_space);
  QUORATE_TRY(space.Ensure(file.size));
  const auto receiver = repository_.objects().lfs().NewReceiver(file.id, file.size);
  const auto write = [&](std::string_view bytes) -> Status {
    QUORATE_TRY(receiver->Write(bytes));
    space.Release(bytes.size());
    return Ok();
  };
  QUORATE_TRY(client_.Send(link, {.sink = write}));
  std::vector<std::unique_ptr<objects::QuarantinedPack>> received;
  received.push_back(QUORATE_TRY(receiver->Finish()));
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

}  // namespace

Status CopyLfsFiles(Run& run, cluster::Repository& repository, const History& history,
                    Outcome& outcome) {
  LfsCopier copier(run, repository, history.scratch, outcome);
  git::SmallBlobReader reader([&copier](std::string_view /*path*/, std::string_view content) {
    const std::optional<git::LfsPointer> pointer = git::ParseLfsPointer(content);
    return pointer && pointer->size > 0 ? copier.Add(*pointer) : Ok();
  });
  const service::ScratchRepository::Job search{.repository = history.name,
                                               .arguments = git::SmallBlobReader::ListArguments(),
                                               .feed = history.feed,
                                               .then = git::SmallBlobReader::ReadArguments()};
  QUORATE_TRY(history.scratch.Run(
      search, [&reader](std::string_view piece) { return reader.Feed(piece); }));
  return copier.Flush();
}

}  // namespace quorate::mirror
