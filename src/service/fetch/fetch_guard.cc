#include "service/fetch/fetch_guard.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "git/pkt_line.h"
#include "net/asio.h"
#include "service/read_repository.h"

namespace quorate::service {
namespace {

constexpr std::chrono::milliseconds kPause(100);
constexpr int kPausesMax = 600;

// "want ID ..." in all versions of the protocol, and "oid ID" of object-info.
std::set<git::ObjectId> WantsIn(git::ObjectFormat format, std::string_view request) {
  std::set<git::ObjectId> wants;
  for (;;) {
    const Result<std::optional<git::Packet>> packet = git::TakePacket(request);
    if (!packet || !packet->has_value()) {
      return wants;
    }
    std::string_view line = (*packet)->payload;
    for (const std::string_view word : {"want ", "oid "}) {
      if (line.starts_with(word)) {
        line.remove_prefix(word.size());
        if (const auto id = git::ObjectId::FromHex(format, line.substr(0, HexSize(format)))) {
          wants.insert(*id);
        }
      }
    }
  }
}

}  // namespace

bool NeedsGuard(const cluster::Repository& repository) {
  auto& objects = const_cast<cluster::Repository&>(repository).objects();
  return objects.has_dropped() || objects.has_strangers();
}

Awaitable<Result<std::optional<git::ObjectId>>> FindRefusedWant(const Services& services,
                                                                cluster::Repository& repository,
                                                                std::string_view request) {
  std::set<git::ObjectId> wants = WantsIn(repository.format(), request);
  auto forget_tips = [&wants](const RepositoryView& view) -> Result<bool> {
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
  asio::steady_timer pause(co_await asio::this_coro::executor);
  for (int i = 0; !wants.empty() && repository.objects().has_strangers(); ++i) {
    if (i == kPausesMax) {
      co_return Error(Code::kUnavailable, "the fork is not ready yet; try again");
    }
    pause.expires_after(kPause);
    co_await pause.async_wait(asio::use_awaitable);
  }
  const auto refused = std::ranges::find_if(
      wants, [&repository](const git::ObjectId& id) { return repository.objects().IsDropped(id); });
  co_return refused == wants.end() ? std::nullopt : std::optional(*refused);
}

}  // namespace quorate::service
