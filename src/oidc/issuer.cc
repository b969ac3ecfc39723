#include "oidc/issuer.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "access/names.h"
#include "base/bytes.h"

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kNameBytesMax = 100;

Error Refused(std::string why) {
  return Error(Code::kInvalidArgument, std::move(why));
}

// A time in seconds, which may have a fraction. Nothing: it is missing, or no number.
std::optional<double> TimeOf(const Json& claims, const char* name) {
  const auto found = claims.find(name);
  return found != claims.end() && found->is_number() ? std::optional(found->get<double>())
                                                     : std::nullopt;
}

bool IsFor(const Json& claims, const std::string& audience) {
  const auto found = claims.find("aud");
  return found != claims.end() &&
         (*found == audience ||
          (found->is_array() && std::ranges::find(*found, Json(audience)) != found->end()));
}

bool Matches(const Json& claims, const std::string& name, std::string_view wanted) {
  const auto found = claims.find(name);
  if (found == claims.end() || found->is_structured() || found->is_null()) {
    return false;
  }
  const std::string value = found->is_string() ? found->get<std::string>() : found->dump();
  return wanted.ends_with('*') ? value.starts_with(wanted.substr(0, wanted.size() - 1))
                               : value == wanted;
}

Status CheckRule(const RobotRule& rule) {
  const Result<std::string> name = access::ParseName(rule.robot);
  if (!name) {
    return name.error();
  }
  if (rule.claims.empty()) {
    return Refused(fmt::format("{} needs claims: otherwise every token of the issuer is this robot",
                               rule.robot));
  }
  for (const auto& [claim, value] : rule.claims) {
    if (value.empty() || value.find('*') < value.size() - 1 || value == "*") {
      return Refused(fmt::format("{} = '{}': a value is a text, with * at most after its beginning",
                                 claim, value));
    }
  }
  return Ok();
}

}  // namespace

Status CheckIssuer(const IssuerOptions& options) {
  if (options.issuer.empty() || options.audience.empty() || options.robots.empty()) {
    return Refused("issuer, audience and robots are needed");
  }
  if (options.keys_file.empty() && !options.issuer.starts_with("https://")) {
    return Refused(fmt::format("the issuer '{}' must begin with https://, or have a keys_file",
                               options.issuer));
  }
  for (const RobotRule& rule : options.robots) {
    QUORATE_TRY(CheckRule(rule));
  }
  return Ok();
}

std::string NameOfJob(const Json& claims) {
  const auto found = claims.find("sub");
  std::string name = found != claims.end() && found->is_string() ? found->get<std::string>() : "";
  name = name.empty() ? "oidc" : name.substr(0, kNameBytesMax);
  std::ranges::replace_if(
      name, [](char c) { return c <= ' ' || c > '~'; }, '_');
  return name;
}

Status CheckTimeAndAudience(const Json& claims, const std::string& audience,
                            std::int64_t now_unix) {
  const auto now = static_cast<double>(now_unix);
  const std::optional<double> expires = TimeOf(claims, "exp");
  if (!expires || *expires + kLeewaySeconds <= now) {
    return Refused("the identity token has expired");
  }
  for (const char* const begin : {"nbf", "iat"}) {
    if (claims.contains(begin) && TimeOf(claims, begin).value_or(now * 2) > now + kLeewaySeconds) {
      return Refused("the identity token is not valid yet; are the clocks right?");
    }
  }
  if (!IsFor(claims, audience)) {
    return Refused(fmt::format("the identity token does not have the audience {}", audience));
  }
  return Ok();
}

Result<Job> ValidateClaims(const IssuerOptions& options, const Json& claims,
                           std::int64_t now_unix) {
  QUORATE_TRY(CheckTimeAndAudience(claims, options.audience, now_unix));
  for (const RobotRule& rule : options.robots) {
    if (std::ranges::all_of(rule.claims, [&claims](const auto& wanted) {
          return Matches(claims, wanted.first, wanted.second);
        })) {
      return Job{.robot = rule.robot, .name = NameOfJob(claims)};
    }
  }
  return Refused(fmt::format("no robot of this server has the claims of the identity token of {}",
                             NameOfJob(claims)));
}

}  // namespace quorate::oidc
