// WayIn finds out whether an administrator can manage the server without the administrator's socket.
//
// It counts the administrators that are not suspended, and of those a sign-in through the provider or a valid token
// without limits. An SSH key does not count, because it is of no use unless sshd is set up.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace quorate::access {

class WayIn {
 public:
  // A token that expires creates only tokens that end with it, so kExpiring turns into kNone by itself.
  enum class Kind : std::uint8_t { kNone, kExpiring, kLasting };

  explicit WayIn(std::int64_t now_unix) : now_unix_(now_unix) {}

  // Takes the records of the meta partition in any order. It ignores those that are no user or token.
  void Add(std::string_view key, std::string_view value);

  Kind Best() const;

 private:
  const std::int64_t now_unix_;
  std::set<std::string> administrators_;
  std::map<std::string, Kind> of_users_;
};

}  // namespace quorate::access
