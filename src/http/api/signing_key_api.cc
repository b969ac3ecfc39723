#include "http/api/signing_key_api.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "base/field_error.h"
#include "http/common/json_request.h"
#include "oidc/own_tokens.h"
#include "service/commands/change_access.h"

namespace quorate::http {
namespace {

Json SigningKeyJson(const std::string& name, const access::SigningKey& key) {
  return {{"name", name},
          {"robot", key.user},
          {"fingerprint", key.fingerprint},
          {"created_unix", key.created_unix}};
}

}  // namespace

Result<Json> ListSigningKeys(Request& request) {
  Json list = Json::array();
  for (const auto& [name, key] : request.node().access().SigningKeys()) {
    list.push_back(SigningKeyJson(name, key));
  }
  return Json{{"signing_keys", std::move(list)}};
}

Result<Json> AddSigningKey(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"name", "robot", "key"}));
  const std::string name =
      QUORATE_TRY(AboutField("name", access::ParseName(QUORATE_TRY(json.RequiredText("name")))));
  access::SigningKey key =
      QUORATE_TRY(AboutField("key", oidc::ParseSigningKey(QUORATE_TRY(json.RequiredText("key")))));
  key.user =
      QUORATE_TRY(AboutField("robot", access::ParseName(QUORATE_TRY(json.RequiredText("robot")))));
  key.created_unix = request.node().wall_clock().NowSeconds();
  const auto make = [&](access::AccessChanges& changes) -> Status {
    QUORATE_TRY(request.node().version().Require(cluster::kVersionOfNarrowTokens));
    return changes.AddSigningKey(name, key);
  };
  QUORATE_TRY(
      service::ChangeAccess(request.services, request.context,
                            {.action = service::Action::kManageUsers,
                             .what = fmt::format("add signing key {} of {}", name, key.user)},
                            make));
  return SigningKeyJson(name, key);
}

Result<Json> RemoveSigningKey(Request& request) {
  const std::string& name = request.arguments[0];
  const auto not_told = QUORATE_TRY(service::ChangeAccess(
      request.services, request.context,
      {.action = service::Action::kManageUsers, .what = "remove signing key " + name},
      [&name](access::AccessChanges& changes) { return changes.RemoveSigningKey(name); }));
  return Json{{"removed", name}, {"nodes_not_told", IdsJson(not_told)}};
}

}  // namespace quorate::http
