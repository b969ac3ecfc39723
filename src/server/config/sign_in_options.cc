#include "server/config/sign_in_options.h"

#include <fmt/format.h>

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "access/names.h"
#include "base/time_span.h"
#include "http_client/url.h"
#include "server/config/secret_file.h"

namespace quorate::server {
namespace {

Result<std::chrono::seconds> ParseLifetime(std::string_view key, const std::string& text) {
  const Result<std::chrono::seconds> span = ParseShortTimeSpan(text);
  if (!span || span->count() <= 0) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} is '{}'; it must be a time such as 12h or 14d", key, text));
  }
  return *span;
}

Result<std::string> ParseNameIn(std::string_view key, const std::string& text) {
  Result<std::string> name = access::ParseName(text);
  if (!name) {
    return std::move(name).error().Wrap(key);
  }
  return name;
}

Result<std::string> HostOfIssuer(const std::string& issuer) {
  const Result<HostPort> address = http_client::EndpointOf(issuer);
  if (!address || !(issuer.starts_with("https://") || address->IsLoopback())) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("sign_in.issuer is '{}'; it must begin with https://, except on loopback",
                    issuer));
  }
  return address->host;
}

Result<oidc::ProviderOptions> ProviderWithoutSecret(const Config& config) {
  const std::string host = QUORATE_TRY(HostOfIssuer(config.sign_in_issuer));
  oidc::ProviderOptions options{
      .issuer = config.sign_in_issuer,
      .name = config.sign_in_name.empty() ? host : config.sign_in_name,
      .client_id = config.sign_in_client_id,
      .server_url = config.url.substr(0, config.url.find_last_not_of('/') + 1),
      .scopes = config.sign_in_scopes,
      .user_claim = config.sign_in_user_claim,
      .groups_claim = config.sign_in_groups_claim,
      .allow_groups = config.sign_in_allow_groups,
      .allow_everyone = config.sign_in_allow_everyone};
  options.session_lifetime =
      QUORATE_TRY(ParseLifetime("sign_in.session_lifetime", config.sign_in_session_lifetime));
  for (const auto& [theirs, ours] : config.sign_in_groups) {
    options.groups.emplace(theirs, QUORATE_TRY(ParseNameIn("sign_in.groups", ours)));
  }
  options.adopt_users = config.sign_in_adopt_users;
  for (std::string& user : options.adopt_users) {
    if (user != "*") {
      user = QUORATE_TRY(ParseNameIn("sign_in.adopt_users", user));
    }
  }
  return options;
}

}  // namespace

Status CheckSignInConfig(const Config& config) {
  QUORATE_TRY(ParseLifetime("auth.session_lifetime", config.session_lifetime));
  if (config.sign_in_issuer.empty()) {
    return Ok();
  }
  if (config.sign_in_client_id.empty() || config.url.empty()) {
    return Error(Code::kInvalidArgument,
                 "sign_in.issuer needs sign_in.client_id, and server.url for the way back from the "
                 "provider");
  }
  if ((" " + config.sign_in_scopes + " ").find(" openid ") == std::string::npos) {
    return Error(Code::kInvalidArgument,
                 "sign_in.scopes must have openid, and spaces between the scopes");
  }
  if (config.sign_in_allow_everyone && !config.sign_in_allow_groups.empty()) {
    return Error(Code::kInvalidArgument,
                 "sign_in.allow_everyone contradicts sign_in.allow_groups: give one of them");
  }
  QUORATE_TRY(ProviderWithoutSecret(config));
  return Ok();
}

Result<oidc::ProviderOptions> ProviderOptionsOf(const Config& config, env::FileSystem& files) {
  oidc::ProviderOptions options = QUORATE_TRY(ProviderWithoutSecret(config));
  if (const std::string& path = config.sign_in_client_secret_file; !path.empty()) {
    const auto secrets =
        QUORATE_TRY(ReadSecrets(files, "sign_in.client_secret_file", path, 1, Blanks::kUnicode));
    options.client_secret = secrets.front();
  }
  return options;
}

}  // namespace quorate::server
