// The settings for the OpenID Connect provider through which people sign in (docs/using/sign_in.md).
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

namespace quorate::oidc {

struct ProviderOptions {
  std::string issuer{};  // With http:// only on loopback.
  std::string name{};    // For the button.
  std::string client_id{};
  std::string client_secret{};  // Empty: a public client.
  std::string server_url{};     // Of this server, without a final slash.
  std::string scopes{};         // With spaces between them.
  std::string user_claim{};
  std::string groups_claim{};
  std::multimap<std::string, std::string> groups{};  // Ours, by the name at the provider.
  std::vector<std::string> allow_groups{};  // Of the provider. Empty: no person is refused.
  bool allow_everyone = false;  // A person gets a new user although `allow_groups` is empty.
  std::vector<std::string> adopt_users{};  // Names, or "*".
  std::chrono::seconds session_lifetime{};
};

}  // namespace quorate::oidc
