// SidebandNotice inserts a message for the user into an answer, before the first packet of its side band.
// An answer without a side band stays as it is. It holds back at most one packet.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace quorate::git {

class SidebandNotice {
 public:
  // An empty message changes nothing.
  explicit SidebandNotice(std::string message = {}) : message_(std::move(message)) {}

  // Returns the bytes to send in place of `piece`. They may be empty, and are valid until the next call.
  std::string_view Pass(std::string_view piece, bool is_last);

 private:
  std::string message_;  // Empty once it is inserted.
  std::string held_;
  std::string passed_;
};

}  // namespace quorate::git
