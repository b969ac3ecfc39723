#include "service/fetch/fetch_guard.h"

#include <algorithm>
#include <set>

#include "git/protocol/fetch_request.h"
#include "net/asio.h"
#include "service/fork_guard.h"
#include "service/read_repository.h"

namespace quorate::service {

bool NeedsGuard(const cluster::Repository& repository) {
  auto& objects = const_cast<cluster::Repository&>(repository).objects();
  return objects.has_dropped() || objects.has_inherited_objects();
}

Awaitable<Result<std::optional<git::ObjectId>>> FindRefusedWant(const Services& services,
                                                                cluster::Repository& repository,
                                                                std::string_view request) {
  std::set<git::ObjectId> wants = git::WantsIn(repository.format(), request);
  objects::ObjectStore& objects = repository.objects();
  const auto is_dropped = [&objects](const git::ObjectId& id) { return objects.IsDropped(id); };
  auto forget_tips = [&](const RepositoryView& view) -> Result<bool> {
    if (!objects.has_inherited_objects() && std::ranges::none_of(wants, is_dropped)) {
      return true;  // Usually, so the references need not be read.
    }
    QUORATE_TRY(view.snapshot.ForEachRef(view.info.id, "", [&wants](const txn::Ref& ref) {
      wants.erase(ref.value.id);
      return !wants.empty();
    }));
    return true;
  };
  const Result<bool> read = co_await ReadRepository(services, repository, std::move(forget_tips));
  if (!read) {
    co_return read.error();
  }
  if (!wants.empty()) {
    const Status ready = co_await AwaitNoInheritedObjects(services, repository);
    if (!ready) {
      co_return ready.error();
    }
  }
  const auto refused = std::ranges::find_if(wants, is_dropped);
  co_return refused == wants.end() ? std::nullopt : std::optional(*refused);
}

}  // namespace quorate::service
