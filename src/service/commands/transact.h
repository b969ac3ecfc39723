// Runs the small transactions of commands.
#pragma once

#include "base/result.h"
#include "service/authorize.h"
#include "service/read_repository.h"
#include "service/request_context.h"
#include "service/services.h"
#include "txn/run_transaction.h"

namespace quorate::service {

// Authorizes `action`, and calls txn::RunTransaction() on behalf of the caller. Blocks.
Result<txn::CommitOutcome> Transact(const Services& services, const RequestContext& context,
                                    Action action, cluster::Repository& repository,
                                    txn::StageChanges stage, txn::RunOptions options = {});

// The current state, for the answer to a command that has committed. Blocks. If this replica cannot catch up, the
// error is kOutcomeUnknown, because the read's own error would promise that nothing was done.
Result<RepositoryView> ViewAfterCommit(cluster::Repository& repository);

// Whether the log needs an event for it.
inline bool MayHaveChanged(const Result<txn::CommitOutcome>& outcome) {
  return outcome ? outcome->lsn != Lsn{} : outcome.error().code() == Code::kOutcomeUnknown;
}

}  // namespace quorate::service
