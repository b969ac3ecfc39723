#include "git/rules/ref_patterns.h"

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <iterator>

#include "base/nearest_name.h"
#include "base/utf8.h"
#include "git/rules/ref_protection.h"

namespace quorate::git {
namespace {

constexpr std::string_view kBranchFolder = "refs/heads/";
constexpr std::string_view kTagFolder = "refs/tags/";
constexpr auto kLookupOrder = std::to_array<std::string_view>({"refs/", kTagFolder, kBranchFolder});

// As `repo protect` takes it.
std::string AsTyped(std::string_view pattern) {
  return std::string(pattern.substr(pattern.starts_with(kBranchFolder) ? kBranchFolder.size() : 0));
}

std::string AsStored(const std::string& typed) {
  return typed.starts_with("refs/") ? typed : std::string(kBranchFolder) + typed;
}

bool MatchesSomeRef(const std::string& pattern, const ListRefNames& list) {
  const RefProtection rule{.pattern = pattern};
  bool found = false;
  list(LiteralBeginning(pattern), [&](std::string_view ref) {
    found = rule.Matches(ref);
    return !found;
  });
  return found;
}

void ReplaceEach(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at)) {
    text.replace(at, from.size(), to);
  }
}

// Translates regular expressions, and the wildcards of other servers.
std::string WithoutForeignSyntax(std::string typed) {
  const bool is_expression = typed.starts_with('^') || typed.ends_with('$') || typed == ".*";
  typed.erase(0, typed.find_first_not_of("^/ '\""));
  typed.erase(typed.find_last_not_of("$ '\"\r") + 1);
  ReplaceEach(typed, "**/*", "*");
  ReplaceEach(typed, ".+", "*");
  ReplaceEach(typed, "/.*", "/*");
  ReplaceEach(typed, "-.*", "-*");
  if (is_expression) {  // Otherwise "v1.*" may mean what it says.
    ReplaceEach(typed, ".*", "*");
  }
  return typed.ends_with('/') ? typed + "*" : typed;
}

std::string FindLikelyPattern(const std::string& typed, const ListRefNames& list) {
  std::string plain = WithoutForeignSyntax(typed);
  std::string without_dots = plain;
  ReplaceEach(without_dots, ".*", "*");
  const std::string local =
      plain.starts_with("origin/") ? plain.substr(plain.find('/') + 1) : plain;
  const std::string other_default = plain == "master" ? "main" : plain == "main" ? "master" : plain;
  for (const std::string& candidate : {plain, without_dots, std::string(kTagFolder) + plain,
                                       std::string(kTagFolder) + without_dots, "refs/" + plain,
                                       plain + "/*", local, other_default}) {
    if (candidate != typed && MatchesSomeRef(AsStored(candidate), list)) {
      return AsTyped(candidate);
    }
  }
  if (plain != typed) {
    return plain;
  }
  NearestName nearest(typed);
  std::size_t left = 100'000;
  list(typed.starts_with("refs/") ? "refs/" : kBranchFolder, [&](std::string_view ref) {
    nearest.Offer(typed.starts_with("refs/") ? std::string(ref) : AsTyped(ref));
    return --left > 0;
  });
  return AsTyped(nearest.name());
}

std::optional<std::string> WarningForMatchingPattern(const std::string& typed,
                                                     const ListRefNames& list) {
  if (typed.contains("**/")) {
    std::string plain = typed;
    ReplaceEach(plain, "**/*", "*");
    ReplaceEach(plain, "**/", "*");
    return fmt::format(
        "in '{}', **/ stands for at least one folder. Did you mean '{}'? A * also matches slashes",
        VisibleText(typed), VisibleText(plain));
  }
  if (LiteralBeginning(typed) == typed && MatchesSomeRef(std::string(kTagFolder) + typed, list)) {
    return fmt::format("there is also a tag {0}, and downloads of {0} serve the tag. Delete it",
                       VisibleText(typed));
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string_view> ProtectedPattern(std::string_view variable) {
  if (!variable.starts_with(kProtectSection) || !CheckProtectionName(variable)) {
    return std::nullopt;
  }
  return variable.substr(0, variable.rfind('.')).substr(kProtectSection.size());
}

std::string_view LiteralBeginning(std::string_view pattern) {
  return pattern.substr(0, pattern.find_first_of("*?[\\"));
}

std::vector<std::string> RefsHiddenBy(std::string_view ref) {
  std::vector<std::string> hidden;
  // The order of gitrevisions(7). A branch has two short names, `main` and `heads/main`, and so has a tag.
  for (auto first = kLookupOrder.begin(); first != kLookupOrder.end(); ++first) {
    if (ref.starts_with(*first)) {
      for (auto later = std::next(first); later != kLookupOrder.end(); ++later) {
        hidden.push_back(std::string(*later).append(ref.substr(first->size())));
      }
    }
  }
  if (ref.starts_with(kBranchFolder)) {  // `git clone --branch` looks for a branch first.
    hidden.push_back(std::string(kTagFolder).append(ref.substr(kBranchFolder.size())));
  }
  constexpr std::string_view kOriginTags = "refs/tags/origin/";
  if (HidesDefaultBranch(ref)) {
    hidden.emplace_back("HEAD");
  } else if (ref.starts_with(kOriginTags)) {
    hidden.push_back(std::string(kBranchFolder).append(ref.substr(kOriginTags.size())));
  }
  return hidden;
}

// A clone calls it `origin/HEAD` or `origin`, and a fetch stores a branch HEAD under that name.
bool HidesDefaultBranch(std::string_view ref) {
  return ref == "refs/tags/origin" || ref == "refs/tags/origin/HEAD" || ref == "refs/heads/HEAD";
}

std::optional<std::string> WarningForPattern(const std::string& pattern, const ListRefNames& list,
                                             std::string_view where) {
  const std::string typed = AsTyped(pattern);
  if (MatchesSomeRef(pattern, list)) {
    return WarningForMatchingPattern(typed, list);
  }
  const std::string fact = fmt::format("'{}' matches no {} {} so far", VisibleText(typed),
                                       typed == pattern ? "reference" : "branch", where);
  if (WithoutForeignSyntax(typed).find_first_of(",|; ") != std::string::npos) {
    return fact + ". A rule takes one name or pattern; set a rule for each";
  }
  const std::string likely = FindLikelyPattern(typed, list);
  return likely.empty() ? fact : fmt::format("{}. Did you mean '{}'?", fact, VisibleText(likely));
}

}  // namespace quorate::git
