// Runs the small transactions of commands.
#pragma once

#include <cstdint>
#include <functional>

#include "base/result.h"
#include "service/authorize.h"
#include "service/read_repository.h"
#include "service/request_context.h"
#include "service/services.h"
#include "txn/transaction.h"

namespace quorate::service {

enum class Attempts : std::uint8_t {
  kOne,                  // The client gets a conflict as an error.
  kUntilNobodyIsFaster,  // After a conflict try again from a new snapshot, up to ten times in all.
};

// Authorizes `action`, runs `stage`, and commits the staged changes on behalf of the caller. Returns
// the error of one of these steps. Blocks. `stage` sees all that was committed before.
Result<txn::CommitOutcome> Transact(const Services& services, const RequestContext& context,
                                    Action action, cluster::Repository& repository,
                                    Attempts attempts,
                                    const std::function<Status(txn::Transaction&)>& stage);

// The current state, for the answer to a command that has committed. Blocks. If this replica cannot catch up, the
// error is kOutcomeUnknown, because the read's own error would promise that nothing was done.
Result<RepositoryView> ViewAfterCommit(cluster::Repository& repository);

}  // namespace quorate::service
