#include "service/write/added_lfs_files.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/config/lfs_config.h"
#include "query/files/tree.h"
#include "service/lfs/other_store.h"
#include "service/lfs/transfers.h"
#include "txn/lfs_records.h"

namespace quorate::service {
namespace {

// Clones would ask the other store, and not find the file.
Status CheckLfsStore(const Services& services, const RequestContext& context,
                     const cluster::Repository& repository, query::Repo& repo,
                     const query::AddedFiles& added) {
  const std::optional<query::Entry> file =
      QUORATE_TRY(query::FindEntry(repo, added.tree, ".lfsconfig"));
  if (!file || !file->is_blob()) {
    return Ok();
  }
  const objects::SharedObject blob = QUORATE_TRY(repo.Read(file->id, git::ObjectType::kBlob));
  for (const std::string& url : git::ParseLfsUrls(blob.content)) {
    if (IsOtherLfsStore(services, context, repository.name(), url)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("'{}' belongs on the LFS server that .lfsconfig names; upload it "
                               "there, and commit its pointer",
                               Printable(added.lfs_files.front().path)));
    }
  }
  return Ok();
}

struct NeededLfsUploads {
  std::vector<const query::AddedLfsFile*> files{};
  std::uint64_t bytes = 0;
  std::uint64_t new_bytes = 0;  // Without files that only replace lost bytes.
};

Result<NeededLfsUploads> FindNeededUploads(const Services& services,
                                           cluster::Repository& repository,
                                           const txn::Snapshot& snapshot,
                                           const std::vector<query::AddedLfsFile>& files) {
  NeededLfsUploads needed;
  std::set<Sha256Digest> seen;
  for (const query::AddedLfsFile& file : files) {
    const auto& [id, size] = file.pointer;
    if (Status fits = CheckLfsSize(services, size); !fits) {
      return std::move(fits).error().Wrap(fmt::format("'{}'", Printable(file.path)));
    }
    const bool is_new = !QUORATE_TRY(txn::FindLfsFile(snapshot, id));
    if (seen.insert(id).second && (is_new || LacksLfsBytes(services, repository, id, size))) {
      needed.files.push_back(&file);
      needed.bytes += size;
      needed.new_bytes += is_new ? size : 0;
    }
  }
  return needed;
}

Awaitable<Result<std::string_view>> TakeAllBytes(std::string_view& unread) {
  co_return std::exchange(unread, {});
}

Status UploadFromMemory(Worker& worker, const RequestContext& context,
                        cluster::Repository& repository, const Sha256Digest& id,
                        std::string_view content) {
  const LfsUpload upload{
      .id = id, .size = content.size(), .client = worker.client(), .read = [&content] {
        return TakeAllBytes(content);
      }};
  Status stored = worker.fiber().Await<Status>(
      [&] { return ReceiveLfsFile(worker.services(), context, repository, upload); });
  if (!stored && stored.error().code() == Code::kOutcomeUnknown) {  // The commit is not made.
    return Error(Code::kUnavailable, stored.error().message());
  }
  return stored;
}

}  // namespace

Status StoreAddedLfsFiles(Worker& worker, const RequestContext& context,
                          cluster::Repository& repository, const BranchBase& base,
                          const query::AddedFiles& added) {
  const Services& services = worker.services();
  QUORATE_TRY(added.lfs_files.empty()
                  ? Ok()
                  : CheckLfsStore(services, context, repository, base.repo, added));
  const NeededLfsUploads needed =
      QUORATE_TRY(FindNeededUploads(services, repository, base.snapshot, added.lfs_files));
  if (needed.files.empty()) {
    return Ok();
  }
  QUORATE_TRY(worker.fiber().Await<Status>(
      [&] { return CheckLfsQuota(services, repository.name(), &repository, needed.new_bytes); }));
  QUORATE_TRY(worker.fiber().Await<Status>(
      [&] { return AdmitLfsUploads(services, &repository, needed.bytes); }));
  for (const query::AddedLfsFile* const file : needed.files) {
    QUORATE_TRY(worker.Pace());
    const objects::SharedObject blob =
        QUORATE_TRY(base.repo.Read(file->content, git::ObjectType::kBlob));
    QUORATE_TRY(UploadFromMemory(worker, context, repository, file->pointer.id, blob.content));
  }
  // The rules that validate the commit must find the records.
  QUORATE_TRY(worker.CurrentSnapshot(repository.transactions()));
  return Ok();
}

}  // namespace quorate::service
