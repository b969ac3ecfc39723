// The metrics of this module. Their help texts are in peer_metrics.cc.
#pragma once

#include <array>

#include "env/metrics.h"
#include "peer/links.h"

namespace quorate::peer::internal {

struct ChannelMetrics {
  env::Counter& connections;
  env::Counter& sent_bytes;
  env::Counter& received_bytes;
  env::Counter& dropped;
};

struct PeerMetrics {
  explicit PeerMetrics(env::Metrics& metrics);  // `metrics` outlives it.

  // nullopt: connections for a single call. They count as calls.
  ChannelMetrics& of(std::optional<Channel> channel) {
    return channels[static_cast<std::size_t>(channel.value_or(Channel::kCalls))];
  }

  std::array<ChannelMetrics, 4> channels;
  env::Gauge& alive;
  env::Counter& refused;
  env::Counter& calls_answered;
  env::Counter& calls_not_sent;
  env::Counter& calls_unknown;
};

}  // namespace quorate::peer::internal
