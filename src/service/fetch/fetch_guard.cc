#include "service/fetch/fetch_guard.h"

#include <algorithm>
#include <set>
#include <vector>

#include "git/object/parsed_object.h"
#include "git/protocol/fetch_request.h"
#include "git/protocol/pkt_line.h"
#include "net/asio.h"
#include "service/fork_guard.h"
#include "service/read_repository.h"

namespace quorate::service {
namespace {

struct ClaimedCommit {
  git::ObjectId id;
  std::size_t offset;  // Of the id in the request.
  bool is_shallow;
};

// Returns the haves and shallow commits of a request whose depth may be infinite, and otherwise none.
std::vector<ClaimedCommit> ClaimsOfUnshallow(git::ObjectFormat format, std::string_view request) {
  constexpr std::size_t kInfiniteDigitsMin = 10;  // In each notation that Git reads.
  std::vector<ClaimedCommit> claims;
  bool unshallows = false;
  std::string_view rest = request;
  for (auto packet = git::TakePacket(rest); packet && packet->has_value();
       packet = git::TakePacket(rest)) {
    std::string_view line = git::WithoutNewline((*packet)->payload);
    const bool is_shallow = git::TakePrefix(line, "shallow ");
    if (is_shallow || git::TakePrefix(line, "have ")) {
      if (const auto id = git::ObjectId::FromHex(format, line.substr(0, git::HexSize(format)))) {
        claims.push_back({*id, static_cast<std::size_t>(line.data() - request.data()), is_shallow});
      }
    } else if (git::TakePrefix(line, "deepen ") && line.size() >= kInfiniteDigitsMin) {
      unshallows = true;
    }
  }
  return unshallows ? claims : std::vector<ClaimedCommit>();
}

}  // namespace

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
  std::set<git::ObjectId> unshallowed;  // The client wants their parents, too.
  for (const ClaimedCommit& claim : ClaimsOfUnshallow(repository.format(), request)) {
    if (claim.is_shallow) {
      unshallowed.insert(claim.id);
    }
  }
  bool is_empty_fork = false;
  auto forget_tips = [&](const RepositoryView& view) -> Result<bool> {
    if (!objects.has_inherited_objects() && std::ranges::none_of(wants, is_dropped)) {
      return true;  // Usually, so the references need not be read.
    }
    is_empty_fork = objects.has_inherited_objects();
    QUORATE_TRY(view.snapshot.ForEachRef(view.info.id, "", [&](const txn::Ref& ref) {
      is_empty_fork = is_empty_fork && !ref.value.symref.empty();
      wants.erase(ref.value.id);
      unshallowed.erase(ref.value.id);
      return !wants.empty() || !unshallowed.empty();
    }));
    return true;
  };
  const Result<bool> read = co_await ReadRepository(services, repository, std::move(forget_tips));
  if (!read) {
    co_return read.error();
  }
  if (is_empty_fork && !wants.empty()) {  // Housekeeping leaves it alone, so a wait would not end.
    co_return std::optional(*wants.begin());
  }
  if (!wants.empty() || !unshallowed.empty()) {
    const Status ready = co_await AwaitNoInheritedObjects(services, repository);
    if (!ready) {
      co_return ready.error();
    }
  }
  const auto refused = std::ranges::find_if(wants, is_dropped);
  co_return refused == wants.end() ? std::nullopt : std::optional(*refused);
}

void MaskRemovedCommits(cluster::Repository& repository, std::string& request) {
  const std::size_t digits = git::HexSize(repository.format());
  for (const ClaimedCommit& claim : ClaimsOfUnshallow(repository.format(), request)) {
    if (repository.objects().IsDropped(claim.id)) {
      request.replace(claim.offset, digits, digits, 'f');
    }
  }
}

}  // namespace quorate::service
