#include "service/fork_guard.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "net/hop.h"
#include "service/authorize.h"
#include "service/push/commit_rules.h"
#include "service/read_repository.h"
#include "service/repository_settings.h"
#include "txn/blocking.h"

namespace quorate::service {
namespace {

Error ForkNotReady() {
  return {Code::kUnavailable, "the fork is not ready yet; try again"};
}

// Enough to read the whole history twice on a slow, busy machine, after a repack of the origin.
std::chrono::seconds TimeForNewFork(const objects::StoreFigures& store) {
  constexpr std::uint64_t kObjectsPerSecond = 500;
  constexpr std::uint64_t kBytesPerSecond = 2 << 20;
  return std::chrono::seconds(store.objects / kObjectsPerSecond + store.bytes / kBytesPerSecond);
}

// False also if this node has no replica of the origin.
bool MayFetchAnyIdOfOrigin(cluster::Node& node, const RequestContext& context,
                           const cluster::Repository& fork) {
  const std::optional<std::string> name = node.catalog().FindOrigin(fork.name());
  if (!name || !Authorize(node.access(), context, Action::kRead, *name)) {
    return false;
  }
  const Result<cluster::StoredRepository> origin = node.repositories().ReadStored(*name);
  if (!origin || origin->snapshot.lsn() == Lsn{}) {
    return false;
  }
  const Result<git::SharedSettings> settings = ReadSettings(origin->snapshot, origin->id);
  return settings && !(*settings)->checks_wants;
}

Result<bool> MustWaitForFork(cluster::Node& node, const RequestContext& context,
                             const cluster::Repository& fork, const txn::Snapshot& snapshot) {
  // The rules for commits would take an inherited object for one that they have already allowed.
  const bool has_rules = ValidatesCommits(node.access().RulesOf(fork.name()));
  if (context.is_gitlab || node.access().IsAdministrator(context.caller) ||
      (!has_rules && MayFetchAnyIdOfOrigin(node, context, fork))) {
    return false;
  }
  // Housekeeping leaves a fork without references alone, so that wait would not end.
  bool has_refs = false;
  QUORATE_TRY(snapshot.ForEachRef(fork.id(), "refs/", [&has_refs](const txn::Ref&) {
    has_refs = true;
    return false;
  }));
  return has_refs;
}

}  // namespace

Awaitable<Status> AwaitNoInheritedObjects(const Services& services,
                                          cluster::Repository& repository) {
  constexpr std::chrono::milliseconds kPollInterval(100);
  if (!repository.objects().has_inherited_objects()) {
    co_return Ok();
  }
  auto measure = [&repository] { return repository.objects().Measure(); };
  const Result<objects::StoreFigures> store =
      co_await net::OnPool(services.deps.git, std::move(measure));
  const std::chrono::seconds extra = TimeForNewFork(store ? *store : objects::StoreFigures());
  const auto polls_max = (std::chrono::minutes(1) + extra) / kPollInterval;
  asio::steady_timer pause(co_await asio::this_coro::executor);
  for (int look = 0; repository.objects().has_inherited_objects(); ++look) {
    if (look >= polls_max || services.stopping || repository.closing().stop_requested()) {
      co_return ForkNotReady();
    }
    pause.expires_after(kPollInterval);
    co_await pause.async_wait(asio::use_awaitable);
  }
  co_return Ok();
}

Awaitable<Status> AwaitForkIsWritable(const Services& services, const RequestContext& context,
                                      cluster::Repository& repository) {
  if (!repository.objects().has_inherited_objects()) {
    co_return Ok();
  }
  auto decide = [&](const RepositoryView& view) {
    return MustWaitForFork(services.deps.node, context, repository, view.snapshot);
  };
  const Result<bool> waits = co_await ReadRepository(services, repository, std::move(decide));
  if (!waits || !*waits) {
    co_return waits ? Ok() : Status(waits.error());
  }
  co_return co_await AwaitNoInheritedObjects(services, repository);
}

Status CheckForkIsWritable(const Services& services, const RequestContext& context,
                           cluster::Repository& repository) {
  if (!repository.objects().has_inherited_objects()) {
    return Ok();
  }
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  return QUORATE_TRY(MustWaitForFork(services.deps.node, context, repository, snapshot))
             ? Status(ForkNotReady())
             : Ok();
}

}  // namespace quorate::service
