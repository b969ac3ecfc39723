#include "http/common/forwarded_caller.h"

#include "http/common/json_answers.h"

namespace quorate::http {

std::string FormatCaller(const access::Caller& caller) {
  const Json json = {{"user", caller.user},
                     {"credential", caller.credential},
                     {"level", access::LevelName(caller.level_max)},
                     {"scope", caller.scope},
                     {"refs", caller.refs},
                     {"created_unix", caller.created_unix},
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
    caller.refs = json.value("refs", caller.refs);
    caller.created_unix = json.value("created_unix", caller.created_unix);
    caller.on_socket = json.value("socket", false);
    return caller;
  } catch (const Json::exception& error) {
    return Error(Code::kInvalidArgument, error.what());
  }
}

}  // namespace quorate::http
