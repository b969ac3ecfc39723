#include "cluster/housekeeping/remember_purged.h"

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/fault_point.h"
#include "cluster/partition/reached_lfs_files.h"
#include "git/object/lfs_pointer.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

Result<std::set<git::ObjectId>> WithoutLostLfsFiles(Repository& repository,
                                                    const std::vector<git::ObjectId>& ids,
                                                    const std::stop_token& cancelled) {
  txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  std::set<git::ObjectId> left(ids.begin(), ids.end());
  std::map<Sha256Digest, git::ObjectId> files;
  for (const git::ObjectId& id : ids) {
    const std::optional<Sha256Digest> file = git::ParseLfsId(id.ToHex());
    // A file with a record is not lost: an upload has just brought it back.
    if (file && !QUORATE_TRY(txn::IsOnPurgeList(snapshot, id)) &&
        !QUORATE_TRY(txn::FindLfsFile(snapshot, *file))) {
      files.emplace(*file, id);
    }
  }
  const auto visit = [&](const git::LfsPointer& pointer, const git::ObjectId&, std::string_view) {
    if (const auto lost = files.find(pointer.id); lost != files.end()) {
      left.erase(lost->second);
    }
    return Ok();
  };
  if (!files.empty() && QUORATE_TRY(snapshot.HasHadLfsFiles())) {
    QUORATE_TRY(
        ForEachReachedLfsPointer(std::move(snapshot), repository.objects(), visit, cancelled));
  }
  return left;
}

}  // namespace

Result<bool> RememberPurged(Repository& repository, const std::vector<git::ObjectId>& ids,
                            const std::stop_token& cancelled) {
  const std::set<git::ObjectId> added =
      QUORATE_TRY(WithoutLostLfsFiles(repository, ids, cancelled));
  QUORATE_FAULT("cluster.before_purge_list");
  QUORATE_TRY(txn::RunTransaction(repository.transactions(), {}, [&](txn::Transaction& change) {
    return txn::StagePurgeList(change, added);
  }));
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  for (const git::ObjectId& id : added) {
    if (QUORATE_TRY(HasObjectOrLfsFile(repository, snapshot, id))) {
      return false;
    }
  }
  return true;
}

Result<bool> HasObjectOrLfsFile(Repository& repository, const txn::Snapshot& snapshot,
                                const git::ObjectId& id) {
  const std::optional<Sha256Digest> file = git::ParseLfsId(id.ToHex());
  return (file && QUORATE_TRY(txn::FindLfsFile(snapshot, *file))) ||
         (id.format() == repository.format() && QUORATE_TRY(repository.objects().Contains(id)));
}

}  // namespace quorate::cluster
