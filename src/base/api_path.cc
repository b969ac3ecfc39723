#include "base/api_path.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/percent.h"

namespace quorate {
namespace {

constexpr std::string_view kApiRepositories = "/api/v1/repositories/";
constexpr std::string_view kApiNameEnd = ".git";

// The resources that release 0.3.0 knows only without ".git". Later routes do not belong here.
constexpr std::array<std::string_view, 6> kFormerNouns = {"log",     "changes",   "config",
                                                          "config/", "consumers", "consumers/"};
constexpr std::array<std::string_view, 7> kFormerVerbs = {"gc",     "fsck",    "purge",  "fork",
                                                          "rename", "restore", "archive"};

struct FormerRoute {
  std::string_view method;
  std::string_view before;  // The argument.
  std::string_view after;
};
constexpr std::array<FormerRoute, 5> kFormerRoutesWithArgument = {{{"PUT", "config/", ""},
                                                                   {"POST", "consumers/", "/ack"},
                                                                   {"DELETE", "consumers/", ""},
                                                                   {"GET", "transactions/", ""},
                                                                   {"HEAD", "transactions/", ""}}};

bool IsAmongResources(const auto& resources, std::string_view resource) {
  return std::ranges::find(resources, resource) != resources.end();
}

std::string WithEscapedSlashes(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    escaped += c == '/' ? std::string_view("%2F") : std::string_view(&c, 1);
  }
  return escaped;
}

// In the former spelling, "a/consumers/log" is the history of the repository "a/consumers".
std::string AsFormerArgument(std::string_view argument) {
  return IsAmongResources(kFormerNouns, argument)
             ? fmt::format("%{:02X}{}", int{argument.front()},
                           WithEscapedSlashes(argument.substr(1)))
             : WithEscapedSlashes(argument);
}

// Whether the last but one component of a longer name is `component`.
bool HasParentComponent(std::string_view name, std::string_view component) {
  const std::size_t last = name.rfind('/');
  return last != std::string_view::npos &&
         name.substr(0, last).ends_with(fmt::format("/{}", component));
}

// Without a final slash, these names look like a resource of a shorter one.
bool NeedsFinalSlash(std::string_view name) {
  return HasParentComponent(name, "consumers") || HasParentComponent(name, "transactions");
}

// What follows the name in the former spelling. `rest` follows ".git", and is empty or begins with a slash.
std::optional<std::string> FormerResource(std::string_view method, std::string_view name,
                                          std::string_view rest) {
  if (rest == "/" && !NeedsFinalSlash(name)) {
    return std::nullopt;  // Clients make it of "a.git/consumers/..", which must not delete "a".
  }
  if (rest.size() <= 1) {
    // The name of a variable or of a consumer may end with ".git". Such requests keep their meaning.
    const bool is_former = method == "PUT" || (method == "DELETE" && rest.empty() &&
                                               HasParentComponent(name, "consumers"));
    return is_former ? std::nullopt : std::optional<std::string>("");
  }
  const std::string_view resource = rest.substr(1);
  if (IsAmongResources(kFormerNouns, resource) ||
      (method == "POST" && IsAmongResources(kFormerVerbs, resource))) {
    return std::string(rest);
  }
  for (const auto& [its_method, before, after] : kFormerRoutesWithArgument) {
    const std::size_t fixed = before.size() + after.size();
    if (method == its_method && resource.size() > fixed && resource.starts_with(before) &&
        resource.ends_with(after)) {
      const std::string_view argument = resource.substr(before.size(), resource.size() - fixed);
      return fmt::format("/{}{}{}", before, AsFormerArgument(argument), after);
    }
  }
  return std::nullopt;
}

}  // namespace

std::string EncodePathSegments(std::string_view text) {
  const std::string enclosed = fmt::format("/{}/", text);
  const auto has = [&](const char* segment) { return enclosed.find(segment) != std::string::npos; };
  return PercentEncode(text, has("//") || has("/./") || has("/../") ? "" : "/");
}

std::string RepositoryApiPath(std::string_view name, std::string_view resource) {
  // The server refuses such a name. With plain slashes, it would see another one.
  const bool ends_early = name.find(".git/") != std::string_view::npos;
  const bool is_itself = resource.empty() || resource.starts_with('?');
  const bool needs_slash = !is_itself || NeedsFinalSlash(name);
  return fmt::format("{}{}{}{}{}", kApiRepositories,
                     ends_early ? PercentEncode(name) : EncodePathSegments(name), kApiNameEnd,
                     needs_slash ? "/" : "", resource);
}

std::string InFormerSpelling(std::string_view method, std::string_view target) {
  if (!target.starts_with(kApiRepositories)) {
    return std::string(target);
  }
  const std::string_view query = target.substr(std::min(target.find('?'), target.size()));
  const std::string_view path = target.substr(
      kApiRepositories.size(), target.size() - kApiRepositories.size() - query.size());
  // No component of a name ends with ".git", so the first one that does ends the name.
  const std::size_t end = fmt::format("{}/", path).find(".git/");
  if (end == 0 || end == std::string::npos) {
    return std::string(target);
  }
  const std::string_view name = path.substr(0, end);
  const auto resource = FormerResource(method, name, path.substr(end + kApiNameEnd.size()));
  return resource
             ? fmt::format("{}{}{}{}", kApiRepositories, WithEscapedSlashes(name), *resource, query)
             : std::string(target);
}

}  // namespace quorate
