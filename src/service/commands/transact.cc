#include "service/commands/transact.h"

#include <utility>

#include "txn/blocking.h"

namespace quorate::service {

Result<txn::CommitOutcome> Transact(const Services& services, const RequestContext& context,
                                    Action action, cluster::Repository& repository,
                                    Attempts attempts,
                                    const std::function<Status(txn::Transaction&)>& stage) {
  QUORATE_TRY(Authorize(services.deps.node.access(), context, action, repository.name()));
  for (int left = attempts == Attempts::kOne ? 1 : 10;; --left) {
    QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
    txn::TransactionOptions options;
    options.actor = context.actor;
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin(std::move(options)));
    QUORATE_TRY(stage(transaction));
    Result<txn::CommitOutcome> outcome =
        txn::AwaitCommit(repository.transactions(), std::move(transaction));
    if (outcome || outcome.error().code() != Code::kConflict || left == 1) {
      return outcome;
    }
  }
}

Result<RepositoryView> ViewAfterCommit(cluster::Repository& repository) {
  Result<txn::Snapshot> snapshot = txn::AwaitSnapshot(repository.transactions());
  if (!snapshot) {
    return Error(Code::kOutcomeUnknown, "the change is committed, but its result cannot be read: " +
                                            snapshot.error().message());
  }
  return ViewOf(repository, *std::move(snapshot));
}

}  // namespace quorate::service
