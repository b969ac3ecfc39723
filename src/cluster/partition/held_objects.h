// How pruning ends the references of held objects (git/rules/held_refs.h). All functions block.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "objects/drop_plan.h"
#include "txn/transaction.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Deletes the references that were created before the time `since`. Fails like a commit.
Status ReleaseHeldBefore(txn::TransactionManager& transactions, std::int64_t since);

// Stages the deletion of the references whose objects the plan removes.
Status StageReleaseOf(const objects::DropPlan& plan, txn::Transaction& transaction);

}  // namespace quorate::cluster
