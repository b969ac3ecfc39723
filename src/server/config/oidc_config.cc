#include "server/config/oidc_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "server/config/config_error.h"

namespace quorate::server {
namespace {

Status ReadText(const toml::node& node, std::string_view origin, std::string_view path,
                std::string& text) {
  std::optional<std::string> value = node.value_exact<std::string>();
  if (!value) {
    return ErrorAt(node, origin, fmt::format("{} must be a string", path));
  }
  text = *std::move(value);
  return Ok();
}

// The tables of an array, such as [[oidc]]. Nothing: it is something else.
std::optional<std::vector<const toml::table*>> TablesOf(const toml::node& node) {
  const toml::array* const array = node.as_array();
  std::vector<const toml::table*> tables;
  for (std::size_t i = 0; array != nullptr && i < array->size(); ++i) {
    tables.push_back(array->get(i)->as_table());
  }
  return array == nullptr || std::ranges::contains(tables, nullptr)
             ? std::nullopt
             : std::optional(std::move(tables));
}

Result<std::vector<oidc::RobotRule>> ReadRobots(const toml::node& node, std::string_view origin) {
  const auto tables = TablesOf(node);
  if (!tables) {
    return ErrorAt(node, origin, "oidc.robots must be tables: [[oidc.robots]]");
  }
  std::vector<oidc::RobotRule> rules;
  for (const toml::table* const table : *tables) {
    oidc::RobotRule& rule = rules.emplace_back();
    for (const auto& [key, value] : *table) {
      const toml::table* const claims = value.as_table();
      if (key.str() == "name") {
        QUORATE_TRY(ReadText(value, origin, "oidc.robots.name", rule.robot));
      } else if (key.str() != "claims") {
        return ErrorAt(
            value, origin,
            fmt::format("unknown key 'oidc.robots.{}'; there are name and claims", key.str()));
      } else if (claims == nullptr) {
        return ErrorAt(
            value, origin,
            "oidc.robots.claims must be a table, such as { repository_id = \"456789\" }");
      } else {
        for (const auto& [claim, wanted] : *claims) {
          const std::string path = fmt::format("oidc.robots.claims.{}", claim.str());
          QUORATE_TRY(ReadText(wanted, origin, path, rule.claims[std::string(claim.str())]));
        }
      }
    }
  }
  return rules;
}

Result<oidc::IssuerOptions> ReadIssuer(const toml::table& table, std::string_view origin) {
  oidc::IssuerOptions issuer;
  const std::vector<std::pair<std::string_view, std::string*>> texts = {
      {"issuer", &issuer.issuer},
      {"audience", &issuer.audience},
      {"keys_file", &issuer.keys_file},
      {"ca_file", &issuer.ca_file}};
  for (const auto& [key, value] : table) {
    const auto text = std::ranges::find(texts, key.str(), &decltype(texts)::value_type::first);
    if (text != texts.end()) {
      QUORATE_TRY(ReadText(value, origin, fmt::format("oidc.{}", key.str()), *text->second));
    } else if (key.str() == "robots") {
      issuer.robots = QUORATE_TRY(ReadRobots(value, origin));
    } else {
      return ErrorAt(value, origin,
                     fmt::format("unknown key 'oidc.{}'; there are issuer, audience, keys_file, "
                                 "ca_file and robots",
                                 key.str()));
    }
  }
  if (const Status good = oidc::CheckIssuer(issuer); !good) {
    return ErrorAt(table, origin, fmt::format("oidc: {}", good.error().message()));
  }
  return issuer;
}

}  // namespace

Result<std::vector<oidc::IssuerOptions>> ReadIssuers(const toml::node& node,
                                                     std::string_view origin) {
  const auto tables = TablesOf(node);
  if (!tables) {
    return ErrorAt(node, origin, "oidc must be tables: [[oidc]]");
  }
  std::vector<oidc::IssuerOptions> issuers;
  for (const toml::table* const table : *tables) {
    oidc::IssuerOptions issuer = QUORATE_TRY(ReadIssuer(*table, origin));
    if (std::ranges::contains(issuers, issuer.issuer, &oidc::IssuerOptions::issuer)) {
      return ErrorAt(*table, origin, fmt::format("oidc: {} is listed twice", issuer.issuer));
    }
    issuers.push_back(std::move(issuer));
  }
  return issuers;
}

}  // namespace quorate::server
