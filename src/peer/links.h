// Links connects this node with the other nodes of its cluster.
//
// Two kinds of traffic:
//   messages   may be lost, repeated or reordered; never wait for the network (Raft)
//   calls      one request and one answer, each up to a bound of some MiB
// Each Channel has TCP connections of its own, so that a slow disk or a long transfer never delays
// a heartbeat.
//
// Safe from any thread. Nothing here blocks. Handlers run on the links' own threads and must not
// block either. What one node sends on one channel is handled in order, and everything else at the
// same time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "peer/refusal.h"

namespace quorate::peer {

// The versions that a node understands (cluster/meta/cluster_version.h). Raise the maximum with every change that an
// earlier release would misread. The minimum is the newest version of the previous release.
struct Versions {
  std::uint32_t min = 6;
  std::uint32_t max = 7;
};

// How a node introduces itself to others.
struct Identity {
  std::string cluster;            // 16 random bytes. Empty: the node belongs to no cluster yet.
  NodeId node;                    // 0 then.
  std::uint64_t incarnation = 0;  // Random; of the data directory.
  std::string peer_address;       // HOST:PORT at which other nodes reach it.
  std::string http_address;       // HOST:PORT for clients.
  // A new connection needs one that both sides understand.
  Versions versions{};
};

enum class Channel : std::uint8_t {
  kControl,  // Votes, heartbeats, read indexes: small and urgent.
  kLog,      // Appended entries.
  kCalls,    // Forwarded transactions and other small requests.
  kBulk,     // Pieces of packs and checkpoints.
};

// The largest message, request or answer. A larger answer arrives as kInternal.
constexpr std::size_t BytesMax(Channel channel) {
  constexpr std::size_t kMiB = 1 << 20;
  switch (channel) {
    case Channel::kControl:
      return kMiB;
    case Channel::kLog:
      return 132 * kMiB;  // An entry may have 128 MiB.
    case Channel::kCalls:
      return 400 *
             kMiB;  // Its transaction also has what it read, and an answer has each conflict twice.
    case Channel::kBulk:
      return 4 * kMiB;
  }
  return 0;
}

// The same for CallAddress(), with which also a node asks that belongs to no cluster.
inline constexpr std::size_t kSingleCallBytesMax = 1 << 20;

// What another node sends or asks. All are set.
struct Handlers {
  std::function<void(NodeId from, std::string message)> on_message;
  // `from.node` is 0 for a node that has not joined: such a caller may only ask to join.
  // `answer` may run on any thread, at any time, and need not run at all: the caller then gets
  // kOutcomeUnknown in the end.
  std::function<void(const Identity& from, std::string_view method, std::string request,
                     Callback<Result<std::string>> answer)>
      on_call;
  // A node can be reached again, or cannot any more. `refused`: its port refuses connections, so
  // its process has ended. A lost connection is reported even if there is a new one at once, because
  // messages may have been lost with it.
  std::function<void(NodeId node, bool alive, bool refused)> on_change;
};

struct PeerState {
  NodeId node;
  std::string address;
  bool alive = false;                       // Something was heard of it lately.
  std::chrono::milliseconds silent_for{0};  // Since something was heard; since the start if never.
  Refusal refusal = Refusal::kNone;         // Why it refused the last attempt to connect.
  // Since it last answered through a third node, if it has since the link was cut.
  std::optional<std::chrono::milliseconds> since_detour{};

  // For how long it may have been down.
  std::chrono::milliseconds unreached_for() const {
    return std::min(silent_for, since_detour.value_or(silent_for));
  }
};

// The only calls that a caller may make that belongs to no cluster.
inline constexpr std::string_view kJoinMethod = "join";
inline constexpr std::string_view kInitMethod = "init/1";

class Links {
 public:
  virtual ~Links() = default;

  // This node has joined, or has another peer address. Connections are made again with it.
  virtual void SetIdentity(Identity identity) = 0;

  // Where `node` listens. Connections to it are kept open from now on. An empty address: the node
  // was removed, is refused from now on, and no connection is made to it any more. This node's own
  // id may be among them and changes nothing.
  virtual void SetAddress(NodeId node, std::string address) = 0;
  virtual std::vector<PeerState> Peers() const = 0;
  virtual bool IsAlive(NodeId node) const = 0;
  // Where Send() and Call() go first: to `node` itself, or to a third node while the link is cut. 0: nowhere.
  virtual NodeId NextHop(NodeId node) const { return IsAlive(node) ? node : NodeId{}; }
  bool Reaches(NodeId node) const { return NextHop(node) != NodeId{}; }
  // The calls that went through a third node so far. Such a call may overtake others, or be overtaken.
  virtual std::uint64_t CountDetours() const { return 0; }

  // Drops the message when the queue of this channel is full or `to` cannot be reached.
  virtual void Send(NodeId to, Channel channel, std::string message) = 0;

  // `done` runs once:
  //   an answer, or the error with which the other node answered
  //   kUnavailable      the request was not sent: nothing was done
  //   kOutcomeUnknown   it was sent, and no answer came: lost connection, or `timeout` is over
  //   kInvalidArgument  the request is larger than BytesMax(channel)
  virtual void Call(NodeId to, Channel channel, std::string method, std::string request,
                    std::chrono::milliseconds timeout, Callback<Result<std::string>> done) = 0;
  // The same to a node of which only the address is known. The answering node's identity, as it
  // introduced itself, comes with the answer. kInvalidArgument also means that the two nodes do not
  // accept each other, for example because they belong to different clusters. The message says why.
  struct Answer {
    Identity from;
    std::string bytes;
  };
  virtual void CallAddress(std::string address, std::string method, std::string request,
                           std::chrono::milliseconds timeout, Callback<Result<Answer>> done) = 0;

  // No handler runs and no callback is left when it returns: what was under way ends with
  // kUnavailable or kOutcomeUnknown. Blocks. Once, and not from a handler. The destructor calls it if
  // nothing else did. A later Call() fails at once, with kUnavailable.
  virtual void Stop() = 0;
};

}  // namespace quorate::peer
