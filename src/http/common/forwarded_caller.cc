#include "http/common/forwarded_caller.h"

#include <unistd.h>

#include <algorithm>

#include "base/network_range.h"
#include "http/common/json_answers.h"
#include "net/listener.h"

namespace quorate::http {
namespace {

access::Caller WithLimitsOfCredential(const access::AccessTable& table, access::Caller caller) {
  // A key has no limits, and may have the name of a token.
  if (std::ranges::count(table.KeysOf(caller.user), caller.credential, &access::SshKey::name) > 0) {
    return caller;
  }
  for (const access::Token& token : table.TokensOf(caller.user)) {
    if (token.name == caller.credential) {
      caller.level_max = token.level_max;
      caller.scope = token.scope;
      return caller;
    }
  }
  caller.is_job = true;  // Only jobs have credentials that are not stored.
  return caller;
}

}  // namespace

std::string FormatCaller(const access::Caller& caller) {
  const Json json = {{"user", caller.user},
                     {"credential", caller.credential},
                     {"level", access::LevelName(caller.level_max)},
                     {"scope", caller.scope},
                     {"job", caller.is_job},
                     {"ssh", caller.over_ssh},
                     {"expires_unix", caller.expires_unix},
                     {"socket", caller.on_socket},
                     {"unrestricted", caller.unrestricted}};
  return json.dump(-1, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace);
}

Result<access::Caller> ParseCaller(std::string_view text) {
  try {
    const Json json = Json::parse(text);
    access::Caller caller;
    json.at("user").get_to(caller.user);
    json.at("credential").get_to(caller.credential);
    caller.level_max =
        access::ParseLevel(json.at("level").get<std::string>()).value_or(access::Level::kNone);
    json.at("scope").get_to(caller.scope);
    json.at("job").get_to(caller.is_job);
    json.at("ssh").get_to(caller.over_ssh);
    json.at("expires_unix").get_to(caller.expires_unix);
    json.at("unrestricted").get_to(caller.unrestricted);
    caller.on_socket = json.value("socket", false);
    return caller;
  } catch (const Json::exception& error) {
    return Error(Code::kInvalidArgument, error.what());
  }
}

access::Caller CallerOfActor(const access::AccessTable& table, const std::string& actor,
                             bool has_proxy) {
  if (!table.has_users()) {
    return {.unrestricted = true};
  }
  if (const std::size_t slash = actor.find('/'); slash != std::string::npos) {
    return WithLimitsOfCredential(
        table, {.user = actor.substr(0, slash), .credential = actor.substr(slash + 1)});
  }
  if (actor.empty() || NetworkRange::Parse(actor.substr(0, actor.find('%')))) {
    return {};
  }
  const bool is_user = table.FindUser(actor).has_value();
  static const std::string own_account = net::NameOfAccount(::geteuid());
  const bool may_use_socket = actor == "root" || actor == own_account;
  return {.user = is_user ? actor : "", .unrestricted = may_use_socket && !(is_user && has_proxy)};
}

}  // namespace quorate::http
