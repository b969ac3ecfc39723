// The call with which a node reaches another one through a third (cluster/liveness/detour_links.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/fields.h"
#include "base/ids.h"

namespace quorate::cluster::internal {

// The third node passes the request on unchanged. The answer is that of the enclosed call, or empty
// if no call is enclosed.
inline constexpr std::string_view kDetour = "detour/1";
struct DetourCall {
  NodeId from;
  NodeId to;
  std::uint64_t channel = 0;  // A peer::Channel.
  std::uint64_t timeout_ms = 0;
  // If `method` is empty, `bytes` are a message. If both are empty, the call is a probe.
  std::string method{};
  std::string bytes{};
};

}  // namespace quorate::cluster::internal

namespace quorate {

template <>
struct Fields<cluster::internal::DetourCall> {
  static void Visit(auto& archive, auto& call) {
    archive(call.from, call.to, call.channel, call.timeout_ms, call.method, call.bytes);
  }
};

}  // namespace quorate
