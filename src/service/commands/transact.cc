#include "service/commands/transact.h"

#include <utility>

#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {

Result<txn::CommitOutcome> Transact(const Services& services, const RequestContext& context,
                                    Action action, cluster::Repository& repository,
                                    txn::StageChanges stage, txn::RunOptions options) {
  QUORATE_TRY(Authorize(services.deps.node.access(), context, action, repository.name()));
  options.actor = context.actor;
  return txn::RunTransaction(repository.transactions(), std::move(options), std::move(stage));
}

Result<RepositoryView> ViewAfterCommit(cluster::Repository& repository) {
  Result<txn::Snapshot> snapshot = txn::AwaitSnapshot(repository.transactions());
  return txn::AfterCommit(snapshot ? ViewOf(repository, *std::move(snapshot)) : snapshot.error());
}

}  // namespace quorate::service
