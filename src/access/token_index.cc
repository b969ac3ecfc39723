#include "access/token_index.h"

#include <iterator>
#include <limits>
#include <ranges>

namespace quorate::access {
namespace {

std::int64_t SortedExpiry(const Token& token) {
  return token.expires_unix == 0 ? std::numeric_limits<std::int64_t>::max() : token.expires_unix;
}

}  // namespace

void TokenIndex::Add(std::string_view key, const Token& token) {
  OfUser& tokens = users_[token.user];
  tokens.by_name.emplace(token.name, key);
  tokens.by_expiry.emplace(SortedExpiry(token), key);
}

void TokenIndex::Remove(std::string_view key, const Token& token) {
  OfUser& tokens = users_[token.user];
  tokens.by_name.erase({token.name, key});
  tokens.by_expiry.erase({SortedExpiry(token), key});
  if (tokens.by_name.empty()) {
    users_.erase(token.user);
  }
}

const TokenIndex::OfUser& TokenIndex::Find(std::string_view user) const {
  static const OfUser none;
  const auto found = users_.find(user);
  return found == users_.end() ? none : found->second;
}

std::vector<std::string> TokenIndex::KeysOf(std::string_view user) const {
  const auto keys = std::views::values(Find(user).by_name);
  return {keys.begin(), keys.end()};
}

std::string TokenIndex::KeyOf(std::string_view user, std::string_view name) const {
  const auto& by_name = Find(user).by_name;
  const auto found = by_name.lower_bound({name, ""});
  return std::string(found != by_name.end() && found->first == name ? found->second : "");
}

// The tokens that expired first make room. No more than kTokensMax were valid before the clock went
// wrong, so a clock that is ahead selects the same tokens as a right one.
TokenRoom TokenIndex::FindRoom(std::string_view user, std::int64_t now_unix) const {
  constexpr std::size_t kStoredTokensMax = 2 * kTokensMax;
  const auto& by_expiry = Find(user).by_expiry;
  TokenRoom room{.is_full = by_expiry.size() >= kTokensMax &&
                            std::prev(by_expiry.end(), kTokensMax)->first > now_unix};
  for (const auto& [expiry, key] : by_expiry) {
    if (expiry > now_unix || by_expiry.size() - room.displaced.size() < kStoredTokensMax) {
      break;
    }
    room.displaced.emplace_back(key);
  }
  return room;
}

}  // namespace quorate::access
