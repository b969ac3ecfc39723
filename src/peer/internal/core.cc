#include "peer/internal/core.h"

#include <algorithm>
#include <tuple>

#include "peer/refusal.h"

namespace quorate::peer::internal {
namespace {

constexpr std::size_t kUrgentQueueBytesMax = 1 << 20;
constexpr std::size_t kQueueBytesMax = 32 << 20;
constexpr std::size_t kLoggedRefusalsMax = 100;
constexpr std::chrono::minutes kLogAgain{10};

// A higher minimum version is no reason to drop connections and the calls on them: the cluster version rises only when
// all nodes understand it. A node that does not understand it leaves by itself.
// Nor is the address for clients: a node learns it at the moment when it begins to serve them.
auto Parts(const Identity& identity) {
  const bool outdated = identity.versions.min > identity.versions.max;
  return std::tuple(identity.cluster, identity.node, identity.incarnation, identity.peer_address,
                    identity.versions.max, outdated);
}

}  // namespace

ConnectionLimits Core::LimitsOf(std::optional<Channel> channel) const {
  const bool urgent = channel == Channel::kControl;
  return {.body_bytes_max = channel ? BytesMax(*channel) : kSingleCallBytesMax,
          .queue_bytes_max = urgent ? kUrgentQueueBytesMax : kQueueBytesMax,
          .silence_max = urgent ? options.silence_max : options.silence_others_max};
}

void Core::Agree(Connection& connection, std::optional<Channel> channel,
                 const Versions& other) const {
  constexpr std::uint32_t kVersionOfIdleChannels = 7;
  if (channel && std::min(identity().versions.max, other.max) >= kVersionOfIdleChannels) {
    connection.AllowIdle(channel == Channel::kControl ? options.silence_max
                                                      : options.idle_others_max);
  }
}

bool Core::SetIdentity(Identity identity) {
  const MutexLock lock(mutex_);
  const bool is_new = Parts(identity) != Parts(identity_);
  identity_ = std::move(identity);
  return is_new;
}

void Core::SetRemoved(NodeId node, bool removed) {
  const MutexLock lock(mutex_);
  if (removed) {
    removed_.insert(node);
  } else {
    removed_.erase(node);
  }
}

void Core::LogRefusal(std::string_view event, const std::string& address,
                      const std::string& reason) {
  // A name in `join` may lead to this node, and a former id may have its address.
  if (SaysAskedItself(reason)) {
    return;
  }
  const auto now = std::chrono::steady_clock::now();
  // Each connection comes from another port, which the reason may name, too.
  std::string key = reason;
  if (const std::size_t at = key.find(address); at != std::string::npos) {
    key.erase(at, address.size());
  }
  key += address.substr(0, address.rfind(':'));
  {
    const MutexLock lock(mutex_);
    if (logged_refusals_.size() >= kLoggedRefusalsMax) {
      logged_refusals_.clear();
    }
    const auto [logged, is_new] = logged_refusals_.try_emplace(std::move(key), now);
    if (!is_new && now - logged->second < kLogAgain) {
      return;
    }
    logged->second = now;
  }
  // Members connect to a joining node before it has received its identity.
  logger.Log(SaysNotJoined(reason) ? env::Severity::kInfo : env::Severity::kWarning, event,
             {{"address", std::string_view(address)}, {"reason", std::string_view(reason)}});
}

}  // namespace quorate::peer::internal
