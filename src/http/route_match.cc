#include "http/route_match.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/percent.h"
#include "git/repository_name.h"
#include "http/transport/uri.h"

namespace quorate::http {
namespace {

constexpr std::string_view kRepository = "{repository}";
constexpr std::string_view kGitPrefix = "/{repository}/";
constexpr std::string_view kLfsPrefix = "/{repository}/info/lfs/";
constexpr std::string_view kApiRepositories = "/api/v1/repositories/";
constexpr std::string_view kNameSuffix = ".git";

// These resources also follow a name without ".git". The first one that fits counts, so "a/consumers/log" is the log of
// "a/consumers". A new route does not belong here, because it would hide the repositories whose names end like it.
constexpr auto kResourcesWithoutSuffix = std::to_array<std::string_view>(
    {"/log", "/changes", "/config", "/consumers", "POST /gc", "POST /fsck", "POST /purge",
     "POST /fork", "POST /rename", "POST /restore", "POST /archive", "/config/{name}",
     "/consumers/{name}/ack", "/consumers/{name}", "/transactions/{name}", ""});

struct Parameter {
  std::string_view name;  // With its braces.
  std::string_view text;  // Escaped.
};

std::string_view PathOf(const Route& route) {
  return route.path.substr(0, route.path.find('?'));
}

bool QueriesRepository(const Route& route) {
  return route.path.ends_with("?repository={repository}");
}

// The length of the value of a parameter at the beginning of `path`. `rest` follows it in the pattern.
std::size_t LengthOf(std::string_view parameter, std::string_view rest, std::string_view path) {
  if (rest.starts_with(kNameSuffix)) {
    // No component of a name ends with ".git", so the first one that does ends the name.
    const std::size_t end = std::min(path.find(".git/"), path.rfind(kNameSuffix));
    return end == std::string_view::npos ? 0 : end;
  }
  if (parameter != kRepository && parameter != "{webhook}" && parameter != "{variable}") {
    return std::min(path.find('/'), path.size());
  }
  std::size_t end = path.size();
  for (auto left = std::ranges::count(rest, '/'); left > 0; --left) {
    end = end == 0 ? std::string_view::npos : path.rfind('/', end - 1);
    if (end == std::string_view::npos) {
      return 0;
    }
  }
  return end;
}

std::optional<std::vector<Parameter>> Fit(std::string_view pattern, std::string_view path) {
  std::vector<Parameter> parameters;
  for (std::size_t open = pattern.find('{'); open != std::string_view::npos;
       open = pattern.find('{')) {
    if (!path.starts_with(pattern.substr(0, open))) {
      return std::nullopt;
    }
    const std::string_view name = pattern.substr(open, pattern.find('}') + 1 - open);
    pattern.remove_prefix(open + name.size());
    path.remove_prefix(open);
    const std::size_t length = LengthOf(name, pattern, path);
    if (length == 0) {
      return std::nullopt;
    }
    parameters.push_back({.name = name, .text = path.substr(0, length)});
    path.remove_prefix(length);
  }
  return pattern == path ? std::optional(std::move(parameters)) : std::nullopt;
}

// Returns the length of NAME if `path` is "/api/v1/repositories/NAME" followed by `resource`, and otherwise 0.
std::size_t LengthOfNameBefore(std::string_view resource, std::string_view path) {
  const auto parameters = Fit(fmt::format("{}{}{}", kApiRepositories, kRepository, resource), path);
  return parameters ? parameters->front().text.size() : 0;
}

// Inserts ".git" after the name of the repository, if the resource may follow a name without it.
std::string WithNameSuffix(std::string_view method, std::string_view path) {
  constexpr std::string_view kPost = "POST ";
  for (std::string_view resource : kResourcesWithoutSuffix) {
    // For any other method than POST, "a/gc" is the name of a repository.
    resource.remove_prefix(method == "POST" && resource.starts_with(kPost) ? kPost.size() : 0);
    const std::size_t length = resource.starts_with(kPost) ? 0 : LengthOfNameBefore(resource, path);
    if (length > 0) {
      return std::string(path).insert(kApiRepositories.size() + length, kNameSuffix);
    }
  }
  return std::string(path);
}

// Whether a ".git" at the end of `path` would be part of the name of a variable or a consumer.
bool EndsWithArgument(std::string_view method, std::string_view path) {
  return !path.contains(".git/") &&
         ((method == "PUT" && LengthOfNameBefore("/config/{name}", path) > 0) ||
          (method == "DELETE" && LengthOfNameBefore("/consumers/{name}", path) > 0));
}

// Any other final slash stays: clients turn "a.git/consumers/.." into "a.git/", which must not delete "a".
std::string_view WithoutOptionalSlash(std::string_view path) {
  const bool is_optional =
      path.ends_with("/config/") || path.ends_with("/consumers/") ||
      (path.ends_with(".git/") && (LengthOfNameBefore("/consumers/{name}/", path) > 0 ||
                                   LengthOfNameBefore("/transactions/{name}/", path) > 0));
  return path.substr(0, path.size() - (is_optional ? 1 : 0));
}

RouteMatch ChooseMethod(std::string_view pattern, std::string_view method, bool has_repository) {
  RouteMatch match;
  for (const Route& route : Routes()) {
    if (PathOf(route) != pattern || (QueriesRepository(route) && !has_repository)) {
      continue;
    }
    if (route.method == method) {
      return {.route = &route};
    }
    if (!QueriesRepository(route)) {
      match.allowed.append(match.allowed.empty() ? "" : ", ").append(route.method);
    }
  }
  return match;
}

Status Decode(const std::vector<Parameter>& parameters, RouteMatch& match) {
  for (const Parameter& parameter : parameters) {
    std::optional<std::string> text = PercentDecode(parameter.text);
    if (!text) {
      return Error(Code::kInvalidArgument, "malformed escape");
    }
    (parameter.name == kRepository ? match.repository : match.arguments.emplace_back()) =
        *std::move(text);
  }
  return match.repository.empty() ? Ok() : git::CheckRepositoryName(match.repository);
}

std::vector<std::string> SplitAt(std::string_view text, char separator) {
  return absl::StrSplit(absl::string_view(text.data(), text.size()), separator, absl::SkipEmpty());
}

// A handler would ignore any other part of the query, and act on a default instead of what the caller meant.
Status CheckQuery(const Route& route, std::string_view query) {
  if (query.empty() || !route.path.starts_with("/api/") || route.parameters == kAnyParameter) {
    return Ok();
  }
  std::vector<std::string> known = SplitAt(route.parameters, ' ');
  if (QueriesRepository(route)) {
    known.emplace_back("repository");
  }
  std::set<std::string> seen;
  for (const std::string& pair : SplitAt(query, '&')) {
    const std::string name = pair.substr(0, pair.find('='));
    if (!std::ranges::contains(known, name)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("unknown parameter '{}'; there are {}{}", Printable(name),
                               fmt::join(known, ", "), known.empty() ? "none" : ""));
    }
    if (name == pair || !seen.insert(name).second) {
      return Error(Code::kInvalidArgument,
                   fmt::format("the parameter '{}' {}", name,
                               name == pair ? "has no value" : "is given twice"));
    }
  }
  return Ok();
}

Result<RouteMatch> FindRow(std::string_view method, std::string_view path, std::string_view query) {
  for (const Route& route : Routes()) {
    if (route.path.starts_with(kGitPrefix)) {
      continue;
    }
    const std::optional<std::vector<Parameter>> parameters = Fit(PathOf(route), path);
    if (!parameters) {
      continue;
    }
    std::string queried = FindQueryValue(query, "repository").value_or("");
    RouteMatch match = ChooseMethod(PathOf(route), method, !queried.empty());
    if (match.route == nullptr && match.allowed.empty()) {
      continue;  // A name may end like a resource that needs the query.
    }
    if (match.route != nullptr && QueriesRepository(*match.route)) {
      match.repository = std::move(queried);
    }
    QUORATE_TRY(Decode(*parameters, match));
    QUORATE_TRY(match.route == nullptr ? Ok() : CheckQuery(*match.route, query));
    return match;
  }
  return Error(Code::kNotFound, "no such resource");
}

}  // namespace

Result<RouteMatch> MatchRoute(std::string_view method, std::string_view path,
                              std::string_view query) {
  // A malformed value would count as a missing one, whose default may be the whole server.
  if (path.starts_with("/api/") && !PercentDecode(query)) {
    return Error(Code::kInvalidArgument, "the query has a malformed escape");
  }
  const bool lacks_suffix = EndsWithArgument(method, path);
  path = WithoutOptionalSlash(path);
  if (!lacks_suffix) {
    Result<RouteMatch> match = FindRow(method, path, query);
    if (match || match.error().code() != Code::kNotFound) {
      return match;
    }
  }
  return FindRow(method, WithNameSuffix(method, path), query);
}

Result<RouteMatch> MatchLfsRoute(std::string_view method, std::string_view path) {
  for (const Route& route : Routes()) {
    std::optional<std::vector<Parameter>> parameters =
        route.path.starts_with(kLfsPrefix) ? Fit(route.path, path) : std::nullopt;
    if (!parameters) {
      continue;
    }
    if (std::string_view& name = parameters->front().text;
        name.size() > kNameSuffix.size() && name.ends_with(kNameSuffix)) {
      name.remove_suffix(kNameSuffix.size());
    }
    RouteMatch match = ChooseMethod(route.path, method, /*has_repository=*/false);
    QUORATE_TRY(Decode(*parameters, match));
    return match;
  }
  return Error(Code::kNotFound, "no such resource");
}

Result<RouteMatch> MatchDownloadRoute(std::string_view method, const DownloadPath& path) {
  const std::string_view pattern =
      path.is_archive ? "/{repository}/archive/{rev}.{format}" : "/{repository}/raw/{rev}/{path}";
  RouteMatch match = ChooseMethod(pattern, method, /*has_repository=*/false);
  QUORATE_TRY(Decode(
      {{kRepository, path.repository}, {"{rev}", path.revision}, {"{path}", path.rest}}, match));
  for (const std::string& argument : match.arguments) {
    if (argument.contains('\0')) {
      return Error(Code::kInvalidArgument, "the path has a NUL");
    }
  }
  return match;
}

RouteMatch MatchGitRoute(std::string_view method, GitTarget target) {
  const bool info_refs = target.endpoint == GitTarget::Endpoint::kInfoRefs;
  const auto route = std::ranges::find_if(Routes(), [&](const Route& row) {
    return row.path.ends_with(target.service_name()) && (row.method == "GET") == info_refs;
  });
  QUORATE_CHECK(route != Routes().end());
  if (route->method != method) {
    return {.allowed = std::string(route->method), .repository = std::move(target.repository)};
  }
  return {.route = &*route, .repository = std::move(target.repository)};
}

}  // namespace quorate::http
