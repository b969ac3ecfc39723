#include "access/way_in.h"

#include <algorithm>
#include <optional>

#include "access/expiry.h"
#include "access/records.h"

namespace quorate::access {

void WayIn::Add(std::string_view key, std::string_view value) {
  const std::optional<Key> parsed = ParseKey(key);
  if (parsed && parsed->kind == Key::Kind::kUser) {
    const Result<User> user = DecodeUser(value);
    if (user && user->administrator && !user->suspended) {
      administrators_.insert(parsed->first);
    }
    if (user && !user->issuer.empty()) {
      of_users_[parsed->first] = Kind::kLasting;
    }
  } else if (parsed && parsed->kind == Key::Kind::kToken) {
    const Result<Token> token = DecodeToken(value);
    if (token && token->level_max == Level::kAdmin && token->scope == kEverything &&
        !HasExpired(*token, now_unix_)) {
      Kind& best = of_users_[token->user];
      best = std::max(best, token->expires_unix == 0 ? Kind::kLasting : Kind::kExpiring);
    }
  }
}

WayIn::Kind WayIn::Best() const {
  Kind best = Kind::kNone;
  for (const auto& [user, kind] : of_users_) {
    best = administrators_.contains(user) ? std::max(best, kind) : best;
  }
  return best;
}

}  // namespace quorate::access
