#include "cluster/join_round.h"

#include <fmt/format.h>

#include <algorithm>

#include "peer/refusal.h"

namespace quorate::cluster {

void JoinRound::Add(const std::string& entry, const std::string& address, const Error& refusal) {
  const Family family = address.starts_with('[') ? Family::kV6 : Family::kV4;
  Status& verdict = entries_[entry][family];
  const std::string& why = refusal.message();
  if (peer::SaysNotJoined(why)) {
    waiting_[family].insert(address);
  }
  if (verdict && !peer::SaysNotJoined(why) && !peer::SaysAskedItself(why)) {
    verdict =
        Error(Code::kUnavailable, fmt::format("no cluster was founded, because {} may belong to "
                                              "one ({}). Start all nodes of `join`, and try again",
                                              address, why));
  }
}

// A name may have addresses of both families, although its nodes listen on one.
Status JoinRound::MayFound(std::size_t nodes) const {
  for (const auto& [entry, families] : entries_) {
    if (std::ranges::none_of(families, [](const auto& one) { return one.second.has_value(); })) {
      return families.begin()->second;
    }
  }
  // A name in DNS may lack the very node that has the data.
  if (const std::size_t waiting = 1 + CountWaiting(); waiting < nodes) {
    return Error(Code::kUnavailable,
                 fmt::format("no cluster was founded, because only {} of {} nodes have answered",
                             waiting, nodes));
  }
  return Ok();
}

std::size_t JoinRound::CountWaiting() const {
  std::size_t count = 0;
  for (const auto& [family, addresses] : waiting_) {
    count = std::max(count, addresses.size());
  }
  return count;
}

}  // namespace quorate::cluster
