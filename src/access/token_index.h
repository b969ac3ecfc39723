// TokenIndex finds the tokens of one user, so that no change of a token reads those of other users.
//
// It borrows the keys and the records, which must not change before Remove().
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/records.h"

namespace quorate::access {

inline constexpr std::size_t kTokensMax = 1000;  // Of one user. Expired ones do not count.

struct TokenRoom {
  bool is_full = false;                  // The user has kTokensMax valid tokens.
  std::vector<std::string> displaced{};  // The keys of expired tokens that must go first.
};

class TokenIndex {
 public:
  void Add(std::string_view key, const Token& token);
  void Remove(std::string_view key, const Token& token);

  // Returns the keys in the order of the tokens' names.
  std::vector<std::string> KeysOf(std::string_view user) const;
  // Returns "" if the user has no such token.
  std::string KeyOf(std::string_view user, std::string_view name) const;
  TokenRoom FindRoom(std::string_view user, std::int64_t now_unix) const;

 private:
  struct OfUser {
    std::set<std::pair<std::string_view, std::string_view>> by_name;
    std::set<std::pair<std::int64_t, std::string_view>> by_expiry;
  };
  const OfUser& Find(std::string_view user) const;

  std::map<std::string, OfUser, std::less<>> users_;
};

}  // namespace quorate::access
