#include "service/read_repository.h"

#include <optional>
#include <utility>

#include "archive/restore/restore.h"
#include "service/one_barrier.h"
#include "service/stale_read.h"

namespace quorate::service {

Awaitable<Result<RepositoryHandle>> FindRepository(const Services& services, std::string name) {
  // Both the catalog and the opening of a replica would wait for a disk that hangs.
  if (Status disks = services.deps.node.membership().CheckDisksServe(/*creates=*/false, name);
      !disks) {
    co_return std::move(disks).error();
  }
  if (RepositoryHandle open = services.deps.node.repositories().FindOpen(name)) {
    co_return open;
  }
  auto start = [&services, name = std::move(name)](Callback<Result<RepositoryHandle>> done) {
    services.deps.node.repositories().Find(name, std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<RepositoryHandle>>(std::move(start));
}

Awaitable<Result<txn::Snapshot>> TakeSnapshot(txn::TransactionManager& transactions) {
  auto start = [&transactions](Callback<Result<txn::Snapshot>> done) {
    transactions.ReadSnapshot(std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<txn::Snapshot>>(std::move(start));
}

Awaitable<Result<txn::Snapshot>> TakeSnapshot(cluster::Repository& repository) {
  txn::TransactionManager& transactions = repository.transactions();
  auto* const once = dynamic_cast<OneBarrierRepository*>(&repository);
  if (!ReadsStale(repository) && (once == nullptr || !once->has_passed())) {
    std::optional<env::StageTimer> timer;
    if (once != nullptr) {
      timer.emplace(once->times(), env::Stage::kReplication);
    }
    Result<txn::Snapshot> current = co_await TakeSnapshot(transactions);
    if (current && once != nullptr) {
      once->NotePassed();
    }
    co_return current;
  }
  auto start = [&transactions](Callback<Result<txn::Snapshot>> done) {
    transactions.ReadStale(std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<txn::Snapshot>>(std::move(start));
}

Result<RepositoryView> ViewOf(const cluster::Repository& repository, txn::Snapshot snapshot) {
  auto info = QUORATE_TRY(snapshot.FindRepository(repository.id()));
  if (!info.has_value()) {
    return Error(Code::kNotFound, "no repository " + repository.name());
  }
  QUORATE_TRY(archive::CheckIsRestored(snapshot, repository.name()));
  return RepositoryView{std::move(snapshot), std::move(*info), OverlayOf(repository)};
}

}  // namespace quorate::service
