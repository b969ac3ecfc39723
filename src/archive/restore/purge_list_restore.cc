#include "archive/restore/purge_list_restore.h"

#include <set>
#include <vector>

#include "archive/contents/purge_records.h"
#include "cluster/common/versions.h"
#include "cluster/housekeeping/remember_purged.h"
#include "txn/blocking.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::archive {
namespace {

using PurgedIds = std::set<git::ObjectId>;

Result<PurgedIds> ReadPurgeListOf(cluster::Repository* repository) {
  if (repository == nullptr) {
    return PurgedIds();
  }
  const std::vector<git::ObjectId> ids =
      QUORATE_TRY(txn::ReadPurgeList(QUORATE_TRY(repository->transactions().LocalSnapshot())));
  return PurgedIds(ids.begin(), ids.end());
}

Result<PurgedIds> FindAbsent(cluster::Repository& repository, const PurgedIds& ids) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  PurgedIds absent;
  for (const git::ObjectId& id : ids) {
    if (!QUORATE_TRY(cluster::HasObjectOrLfsFile(repository, snapshot, id))) {
      absent.insert(id);
    }
  }
  return absent;
}

// The next restore must not take the ids of the origin's list, or of the repeated purges, for listed ones.
PurgeListChanges ChooseRecords(const PurgedIds& wanted, const PurgedIds& inherited,
                               const std::vector<git::ObjectId>& repeated) {
  PurgeListChanges records;
  for (const git::ObjectId& id : repeated) {
    records[id] = wanted.contains(id);
  }
  for (const PurgedIds* ids : {&wanted, &inherited}) {
    for (const git::ObjectId& id : *ids) {
      if (wanted.contains(id) != inherited.contains(id)) {
        records[id] = wanted.contains(id);
      }
    }
  }
  return records;
}

}  // namespace

Status RestorePurgeList(const ArchivedRepository& archived, const cluster::Metadata& metadata,
                        cluster::Repository& repository, cluster::Repository* origin) {
  PurgedIds unwanted = QUORATE_TRY(ReadPurgeListOf(&repository));
  if (metadata.version.in_use() < cluster::kVersionOfPurgedIds ||
      (archived.refused.empty() && archived.purged.empty() && unwanted.empty())) {
    return Ok();
  }
  const PurgedIds wanted = QUORATE_TRY(FindAbsent(repository, archived.refused));
  const PurgedIds inherited = QUORATE_TRY(ReadPurgeListOf(origin));
  QUORATE_TRY(RecordPurgeList(metadata, repository.partition(),
                              ChooseRecords(wanted, inherited, archived.purged)));
  std::erase_if(unwanted, [&wanted](const git::ObjectId& id) { return wanted.contains(id); });
  return txn::StatusOf(
      txn::RunTransaction(repository.transactions(), {}, [&](txn::Transaction& transaction) {
        return txn::StagePurgeList(transaction, wanted, unwanted);
      }));
}

}  // namespace quorate::archive
