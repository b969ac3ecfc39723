#include "http/api/lfs_api.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "git/object/lfs_pointer.h"
#include "http/lfs/lock_routes.h"
#include "http/transport/uri.h"
#include "service/lfs/list_files.h"
#include "service/lfs/locks.h"
#include "service/stale_read.h"
#include "txn/blocking.h"
#include "txn/lfs_locks.h"
#include "txn/lfs_records.h"

namespace quorate::http {
namespace {

constexpr std::uint64_t kLfsFilesPerPageMax = 50'000;

Result<service::LfsFileQuery> ParseLfsFileQuery(const Request& request) {
  service::LfsFileQuery query;
  query.missing = QUORATE_TRY(request.QueryFlag("missing"));
  query.limit =
      QUORATE_TRY(request.QueryNumber("limit", kLfsFilesPerPageMax, 1, kLfsFilesPerPageMax));
  if (const std::optional<std::string> cursor = FindQueryValue(request.query, "cursor")) {
    query.after = git::ParseLfsId(*cursor);
    if (!query.after) {
      return Error(Code::kInvalidArgument, "cursor must be the next_cursor of an earlier answer");
    }
  }
  return query;
}

Result<txn::Snapshot> SnapshotForLfsJob(cluster::Repository& repository, const JobHandle& job) {
  return service::ReadsStale(repository)
             ? repository.transactions().LocalSnapshot()
             : txn::AwaitSnapshot(repository.transactions(), job.cancelled);
}

Result<Json> ReadLfsFilePage(const Request& request, service::LfsFileQuery query,
                             const JobHandle& job) {
  cluster::Repository& repository = *request.repository;
  txn::Snapshot snapshot = QUORATE_TRY(SnapshotForLfsJob(repository, job));
  const service::RepositoryView view =
      QUORATE_TRY(service::ViewOf(repository, std::move(snapshot)));
  query.hidden = QUORATE_TRY(request.HiddenRefsIn(view));
  const service::LfsFilePage page = QUORATE_TRY(
      service::ListLfsFiles(request.services, repository.objects(), view, query, job.cancelled));
  Json json = {{"files", Json::array()}};
  for (const auto& [id, file] : page.files) {
    json["files"].push_back({{"oid", id.ToHex()},
                             {"size", file.size},
                             {"added_unix_micros", OrNull(file.added_unix_micros)},
                             {"path", OrNull(file.path)}});
  }
  if (page.has_more) {
    json["next_cursor"] = page.files.rbegin()->first.ToHex();
  }
  return json;
}

Result<Json> LockValueJson(const std::string& key, const std::optional<std::string>& value) {
  return value ? LockJson(QUORATE_TRY(txn::ParseLfsLock(key, *value))) : Json();
}

Result<Json> FileValueJson(const std::string& key, const std::optional<std::string>& value) {
  if (!value) {
    return Json();
  }
  const txn::LfsFile file = QUORATE_TRY(txn::ParseLfsFile(key, *value));
  return Json{{"oid", file.id.ToHex()}, {"size", file.size}};
}

}  // namespace

Result<Job> ShowLfsFiles(Request& request) {
  const service::LfsFileQuery query = QUORATE_TRY(ParseLfsFileQuery(request));
  return Job{.repository = request.repository,
             .work = [&request,
                      query](const JobHandle& job) { return ReadLfsFilePage(request, query, job); },
             .work_class = service::WorkClass::kListingJob,
             .only_reads = true};
}

Result<Job> ShowLfsFilesWithoutPointers(Request& request) {
  const auto work = [&request](const JobHandle& job) -> Result<Json> {
    const txn::Snapshot snapshot = QUORATE_TRY(SnapshotForLfsJob(*request.repository, job));
    const service::LfsFileCount count = QUORATE_TRY(service::CountLfsFilesWithoutPointers(
        request.services, request.repository->objects(), snapshot, job.cancelled));
    return Json{{"files", count.files}, {"bytes", count.bytes}};
  };
  return Job{.repository = request.repository,
             .work = work,
             .work_class = service::WorkClass::kListingJob,
             .only_reads = true};
}

Result<Json> ShowLfsLocks(Request& request) {
  service::LockQuery query{.cursor = FindQueryValue(request.query, "cursor").value_or("")};
  // A cursor is a path. If its lock is gone, the earlier spelling at least skips no other lock.
  if (const std::string spaced = FindFormValue(request.query, "cursor").value_or("");
      spaced != query.cursor &&
      !QUORATE_TRY(txn::FindLfsLock(request.view->snapshot, query.cursor))) {
    query.cursor = spaced;
  }
  query.limit = QUORATE_TRY(request.QueryNumber("limit", query.limit, 1, query.limit));
  const service::LockPage page =
      QUORATE_TRY(service::ListLocks(request.services, request.view->snapshot, query));
  Json json = {{"locks", Json::array()}};
  for (const txn::LfsLock& lock : page.locks) {
    json["locks"].push_back(LockJson(lock));
  }
  if (!page.next_cursor.empty()) {
    json["next_cursor"] = page.next_cursor;
  }
  return json;
}

Result<Json> RemoveLfsLock(Request& request) {
  const auto remove = [&request](const std::string& path) {
    return service::RemoveLock(request.services, request.context, *request.repository,
                               {.path = path}, /*force=*/true);
  };
  const std::string path = FindQueryValue(request.query, "path").value_or("");
  const std::string spaced = FindFormValue(request.query, "path").value_or("");
  Result<txn::LfsLock> lock = remove(path);
  if (!lock && lock.error().code() == Code::kNotFound && spaced != path) {
    lock = remove(spaced);
  }
  const txn::LfsLock removed = QUORATE_TRY(std::move(lock));
  return Json{{"lock", LockJson(removed)}};
}

Status AddLfsMoves(const txn::CommittedChange& change, Json& json) {
  for (const txn::CommittedChange::LfsMove& move : change.lfs) {
    const bool is_lock = move.key.starts_with(txn::kLfsLockPrefix);
    const auto value_json = is_lock ? &LockValueJson : &FileValueJson;
    Json both = Json::object();
    both["old"] = QUORATE_TRY(value_json(move.key, move.before));
    both["new"] = QUORATE_TRY(value_json(move.key, move.after));
    json[is_lock ? "lfs_locks" : "lfs_files"].push_back(std::move(both));
  }
  return Ok();
}

}  // namespace quorate::http
