// Pruning uses these functions to delete the references of held objects (git/rules/held_refs.h).
// All functions block.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "objects/drop_plan.h"
#include "txn/transaction.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Deletes the references that were created by the entries up to `last_old`. Fails like a commit.
Status ReleaseHeldUpTo(txn::TransactionManager& transactions, Lsn last_old);

// Stages the deletion of the references whose objects the plan removes.
Status StageReleaseOf(const objects::DropPlan& plan, txn::Transaction& transaction);

}  // namespace quorate::cluster
