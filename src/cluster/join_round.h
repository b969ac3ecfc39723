// JoinRound collects why the addresses in `join` did not take a new node in, and decides whether that node may found
// the cluster. It may only if every other node waits, too: one that does not answer may belong to a cluster. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace quorate::cluster {

// What a node without a cluster answers to a request to join, beside peer::kNotJoined and peer::kAskedItself.
inline constexpr std::string_view kIsBootstrapping =
    "`quorate cluster init` is under way on that node";

class JoinRound {
 public:
  // `address` is one of those that `entry` of the list resolves to.
  void Add(const std::string& entry, const std::string& address, const Error& refusal);

  // kUnavailable names a node that does not wait, or reports that fewer than `nodes` do, with this one.
  Status MayFound(std::size_t nodes = 1) const;
  // The other nodes that wait. One that listens on both families counts once.
  std::size_t CountWaiting() const;

 private:
  enum class Family : std::uint8_t { kV4, kV6 };

  // The first address that stands against bootstrapping, by entry.
  std::map<std::string, std::map<Family, Status>> entries_;
  std::map<Family, std::set<std::string>> waiting_;
};

}  // namespace quorate::cluster
