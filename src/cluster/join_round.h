// JoinRound collects the reasons why the addresses in `join` did not admit a new node, and decides
// whether that node may found a new cluster. It may do so only if every other node is waiting to join
// too, because a node that does not answer may belong to a cluster. The class does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::cluster {

// A node without a cluster refuses a request to join with this text, with peer::kNotJoined or with
// peer::kAskedItself.
inline constexpr std::string_view kIsBootstrapping =
    "`quorate cluster init` is under way on that node";

class JoinRound {
 public:
  // Records the refusal from `address`, one of the addresses that `entry` of `join` resolves to.
  void Add(const std::string& entry, const std::string& address, const Error& refusal);

  // Checks whether this node may found the cluster. Fails with kUnavailable if another node is
  // not waiting, or if fewer than `nodes` nodes are waiting, including this one.
  Status MayFound(std::size_t nodes = 1) const;
  // Counts the other nodes that are waiting. A node that listens on both IPv4 and IPv6 counts once.
  std::size_t CountWaiting() const;

 private:
  enum class Family : std::uint8_t { kV4, kV6 };

  // For each entry and address family, the error of the first address that prevents bootstrapping.
  std::map<std::string, std::map<Family, Status>> entries_;
  std::map<Family, std::set<std::string>> waiting_;
};

}  // namespace quorate::cluster
