#include "git/protocol/sideband_notice.h"

#include <optional>

#include "git/protocol/pkt_line.h"

namespace quorate::git {

std::string_view SidebandNotice::Pass(std::string_view piece, bool is_last) {
  if (message_.empty()) {
    return piece;
  }
  held_ += piece;
  passed_.clear();
  std::string_view rest = held_;
  while (!message_.empty()) {
    std::string_view after = rest;
    const Result<std::optional<Packet>> packet = TakePacket(after);
    if (!packet) {  // A pack without a side band begins.
      message_.clear();
    } else if (!*packet) {
      break;
    } else if ((*packet)->payload.substr(0, 1).find_first_of("\1\2\3") == 0) {
      AppendSideband(passed_, Band::kProgress, std::exchange(message_, {}), kSmallSidebandBytesMax);
    } else {
      passed_ += rest.substr(0, rest.size() - after.size());
      rest = after;
    }
  }
  if (is_last || message_.empty()) {
    passed_ += std::exchange(rest, {});
  }
  held_.erase(0, held_.size() - rest.size());
  return passed_;
}

}  // namespace quorate::git
