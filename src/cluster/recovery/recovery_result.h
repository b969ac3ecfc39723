// The last step of a recovery (recovery.h). When a surviving node runs again, it finishes the
// RecoveryPlan, compares the result with the plan, and reports both.
#pragma once

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/condition.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/recovery/recovery_report.h"
#include "cluster/repositories/repositories.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// The first start after a recovery keeps the catalog from assigning an id that any survivor has
// used, and sets aside the replicas that the catalog does not list. After a crash the next start repeats these
// steps. Each start renames the folders of replicas that the recovery did not choose to unchosen-<storage id>. Blocks.
// REQUIRES: the node serves nothing yet, and has removed no data.
Status PrepareRecoveredNode(txn::TransactionManager& meta, DataDirectory& data,
                            const log::LogStore& logs, LocalRecords& records);

// RecoveryCheck reads each group whose chosen replica was on this node as a client would, and looks
// for the repository and the newest transaction that the plan has promised. It logs a difference,
// and reports it until an operator runs `quorate cluster discard`.
//
// One thread at a time may use it. Poll() blocks on other nodes, for some seconds at most.
class RecoveryCheck {
 public:
  // All references must outlive this object.
  struct Deps {
    const NodeEnv& env;
    LocalRecords& records;
    txn::TransactionManager& meta;
    const Catalog& catalog;
    Repositories& repositories;
  };

  explicit RecoveryCheck(const Deps& deps) : deps_(deps) {}

  Status Poll();

 private:
  // Describes the difference, or returns an empty string if there is none. An error means that the
  // group cannot be checked now.
  Result<std::string> FindDifference(PartitionId partition, const PlannedGroup& planned);

  const Deps deps_;
  // The next Poll() continues after this partition.
  PartitionId last_{};
};

// Neither of the next two functions blocks.
RecoveryReport ReportRecovery(const LocalRecords& records, const DataDirectory& data,
                              const Catalog& catalog);
// Adds the health conditions that a recovery has left on `node`.
void CheckRecovery(const RecoveryReport& report, NodeId node, Conditions& conditions);

}  // namespace quorate::cluster
