#include "gitlab/self_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/hmac.h"
#include "gitlab/rails_route.h"
#include "gitlab/schema.h"
#include "gitlab/signing/signing_key.h"
#include "http_client/http_client.h"

namespace quorate::gitlab {
namespace {

struct RailsFindings {
  std::vector<std::string> problems{};
  std::optional<std::string> version{};
  std::optional<std::int64_t> seconds_ahead{};  // Of this node's clock, against GitLab's.

  // A signed request holds for a minute.
  bool has_wrong_clock() const { return seconds_ahead && std::abs(*seconds_ahead) > 30; }
};

// With a password the URL is a secret too.
nlohmann::json DescribeSettings(const GitLabOptions& options, std::string_view salt) {
  const auto digest = [salt](std::string_view secret) {
    constexpr std::size_t kDigits = 8;
    return secret.empty() ? "" : "digest " + HexEncode(HmacSha256(salt, secret)).substr(0, kDigits);
  };
  std::set<std::string> tokens;
  for (const std::string& token : options.tokens) {
    tokens.insert(digest(token));
  }
  const std::set<std::string> storages(options.storages.begin(), options.storages.end());
  const std::string url = options.rails.url.substr(0, options.rails.url.find_last_not_of('/') + 1);
  return {{"token_file", fmt::format("{}", fmt::join(tokens, " and "))},
          {"storages", fmt::format("{}", fmt::join(storages, ","))},
          {"url", !url.contains('@') ? url : digest(url)},
          {"secret_file", digest(options.rails.secret)},
          {"signing_key_file", options.signs() ? digest(options.signing_key->identity()) : ""},
          {"committer_name", options.committer_name},
          {"committer_email", options.committer_email},
          {"custom_hooks", options.custom_hooks ? "true" : "false"}};
}

std::string ExplainRailsStatus(int status, const RailsFindings& findings) {
  constexpr int kUnauthorized = 401;
  if (status == kUnauthorized) {
    return findings.has_wrong_clock()
               ? "GitLab refuses the signed request; correct the clock first, and then check "
                 "gitlab.secret_file"
               : fmt::format(
                     "GitLab refuses the secret; gitlab.secret_file must equal GitLab's "
                     ".gitlab_shell_secret{}",
                     findings.seconds_ahead ? "" : ", and the clocks must agree");
  }
  if (status / 100 == 5) {
    return fmt::format(
        "GitLab answers at gitlab.url with status {}; it is starting or has failed, see its logs",
        status);
  }
  if (status / 100 == 3) {
    return fmt::format(
        "gitlab.url answers with a redirect (status {}); set it to the final address", status);
  }
  return fmt::format(
      "gitlab.url does not lead to GitLab's internal API (status {}); check its host and path",
      status);
}

void ReadRailsAnswer(const http_client::Response& response, RailsFindings& findings) {
  const nlohmann::json body =
      nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  if (!response.ok() || !body.contains("gitlab_version") || !body["gitlab_version"].is_string()) {
    findings.problems.push_back(ExplainRailsStatus(response.status, findings));
    return;
  }
  findings.version = Printable(body["gitlab_version"].get<std::string>());
  if (body.value("redis", nlohmann::json()) == false) {
    findings.problems.emplace_back("GitLab cannot reach its Redis, which it needs for every push");
  }
}

RailsFindings ExamineRails(const RailsOptions& options, const env::Clock& clock) {
  const auto now = [&clock] { return clock.WallUnix() / std::chrono::seconds(1); };
  if (options.url.empty() || options.secret.empty()) {
    return {.problems = {fmt::format("{} is not set, so every push is refused",
                                     options.url.empty() ? "gitlab.url" : "gitlab.secret_file")}};
  }
  Result<RailsRoute> route = RouteTo({.url = options.url, .timeout = std::chrono::seconds(25)});
  const std::int64_t began = now();
  const Result<http_client::Response> response =
      route ? http_client::HttpClient(route->client)
                  .Send({.url = route->base + "check",
                         .headers = {SignatureHeader(options.secret, began),
                                     "Accept: application/json"}})
            : route.error();
  if (!response) {
    return {.problems = {"GitLab cannot be reached at gitlab.url: " + response.error().message()}};
  }
  RailsFindings findings;
  if (response->date) {
    const std::int64_t theirs = response->date->time_since_epoch().count();
    findings.seconds_ahead = std::clamp(theirs, began, std::max(began, now())) - theirs;
  }
  if (findings.has_wrong_clock()) {
    findings.problems.push_back(fmt::format(
        "the clock is {} s {} GitLab's; synchronize both, because signed requests expire",
        std::abs(*findings.seconds_ahead), *findings.seconds_ahead > 0 ? "ahead of" : "behind"));
  }
  ReadRailsAnswer(*response, findings);
  return findings;
}

// `version` is like "19.5.2-ee".
bool IsNewerThanKnown(std::string_view version) {
  const char* const end = version.data() + version.size();
  std::pair<int, int> release;
  const char* const dot = std::from_chars(version.data(), end, release.first).ptr;
  std::from_chars(dot == end ? end : dot + 1, end, release.second);
  return release > std::pair(kKnownMajorVersion, kKnownMinorVersion);
}

}  // namespace

std::string CheckSelf(const GitLabOptions* options, const env::Clock& clock, std::string_view salt,
                      std::vector<std::string> problems) {
  using nlohmann::json;
  const RailsFindings findings =
      options != nullptr
          ? ExamineRails(options->rails, clock)
          : RailsFindings{
                .problems = {
                    "GitLab is not served here; set gitlab.listen and the other keys of [gitlab]"}};
  problems.insert(problems.begin(), findings.problems.begin(), findings.problems.end());
  const json answer = {
      {"settings", options != nullptr ? DescribeSettings(*options, salt) : json()},
      {"listens", options != nullptr && !options->host.empty()},
      {"gitlab_version", findings.version ? json(*findings.version) : json()},
      {"clock_ahead_seconds", findings.seconds_ahead ? json(*findings.seconds_ahead) : json()},
      {"newest_known_version", fmt::format("{}.{}", kKnownMajorVersion, kKnownMinorVersion)},
      {"gitlab_is_newer", findings.version && IsNewerThanKnown(*findings.version)},
      {"problems", problems}};
  return answer.dump(-1, ' ', /*ensure_ascii=*/false, json::error_handler_t::replace);
}

}  // namespace quorate::gitlab
