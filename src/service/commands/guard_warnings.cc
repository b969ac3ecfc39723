#include "service/commands/guard_warnings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <string_view>
#include <utility>

#include "access/prefix_rules.h"
#include "base/nearest_name.h"
#include "cluster/meta/catalog.h"
#include "cluster/node.h"
#include "git/rules/ref_patterns.h"
#include "service/push/default_branch.h"

namespace quorate::service {
namespace {

// These keep a command quick on a large server.
constexpr std::size_t kNamesComparedMax = 20'000;
constexpr std::size_t kRepositoriesSearchedMax = 200;
constexpr std::size_t kPatternsJudgedMax = 10;

// Returns up to `limit` repositories in a scope that the caller may read.
std::vector<std::string> ListNamesIn(cluster::Node& node, const access::Caller& caller,
                                     const std::string& scope, std::size_t limit) {
  std::vector<std::string> names;
  std::size_t left = kNamesComparedMax;
  const auto add = [&](std::string name) {
    if (node.catalog().Knows(name) && node.access().LevelOf(caller, name) >= access::Level::kRead) {
      names.push_back(std::move(name));
    }
    return names.size() < limit && --left > 0;
  };
  if (!access::IsPrefix(scope)) {
    add(scope);
  } else if (const Result<txn::Snapshot> meta = node.meta().LocalSnapshot()) {
    const std::string keys(cluster::kRepositoryKeyPrefix);
    static_cast<void>(meta->ForEachKey(scope == access::kEverything ? keys : keys + scope,
                                       [&](std::string_view key, std::string_view) {
                                         return add(std::string(key.substr(keys.size())));
                                       }));
  }
  return names;
}

std::string FindLikelyScope(cluster::Node& node, const access::Caller& caller,
                            const std::string& scope) {
  std::string other_kind =
      access::IsPrefix(scope) ? scope.substr(0, scope.size() - 1) : scope + "/";
  if (!ListNamesIn(node, caller, other_kind, 1).empty()) {
    return other_kind;
  }
  const std::string as_ending = "/" + scope;
  NearestName nearest(scope);
  for (const std::string& name :
       ListNamesIn(node, caller, std::string(access::kEverything), kNamesComparedMax)) {
    for (const std::string_view covering : access::ScopesCovering(name)) {
      if (covering.ends_with(as_ending)) {
        return std::string(covering);
      }
      if (covering != access::kEverything) {
        nearest.Offer(covering);
      }
    }
  }
  return nearest.name();
}

// An empty replica may be one that has left this node, or is still being copied.
bool IsFilled(const cluster::StoredRepository& stored) {
  const Result<bool> has_branches = HasBranches(stored.snapshot, stored.id);
  return has_branches && *has_branches;
}

std::vector<std::string> WarningsForPatterns(cluster::Node& node, const access::Caller& caller,
                                             const std::string& scope,
                                             const std::set<std::string>& patterns) {
  const std::vector<std::string> names =
      ListNamesIn(node, caller, scope, kRepositoriesSearchedMax + 1);
  std::vector<cluster::StoredRepository> searched;
  for (const std::string& name : names) {
    Result<cluster::StoredRepository> stored = node.repositories().ReadStored(name);
    if (stored && (!access::IsPrefix(scope) || IsFilled(*stored)) &&
        searched.size() < kRepositoriesSearchedMax) {
      searched.push_back(*std::move(stored));
    }
  }
  const auto list = [&searched](std::string_view prefix,
                                const std::function<bool(std::string_view)>& visit) {
    bool goes_on = true;
    for (auto one = searched.begin(); goes_on && one != searched.end(); ++one) {
      static_cast<void>(one->snapshot.ForEachRef(one->id, prefix, [&](const txn::Ref& ref) {
        goes_on = visit(ref.name);
        return goes_on;
      }));
    }
  };
  const std::string where = searched.size() < names.size()
                                ? fmt::format("in {} that this node has seen", scope)
                            : scope == access::kEverything ? "of any repository"
                                                           : "in " + scope;
  std::vector<std::string> warnings;
  for (const std::string& pattern : patterns) {
    if (std::optional<std::string> warning = git::WarningForPattern(pattern, list, where)) {
      warnings.push_back(*std::move(warning));
    }
  }
  return warnings;
}

bool Overlaps(const access::PrefixRules& rules, const ConfigChange& change) {
  if (const std::optional<std::string_view> pattern = git::ProtectedPattern(change.name);
      pattern && !rules.ProtectionsOf(*pattern).empty()) {
    return true;
  }
  return std::ranges::binary_search(rules.variables(), change.name, {}, &git::ConfigEntry::name);
}

}  // namespace

std::optional<std::string> WarningForScope(const Services& services, const RequestContext& context,
                                           const std::string& scope) {
  cluster::Node& node = services.deps.node;
  if (node.access().PresentName(scope) != scope) {
    return fmt::format(
        "{0} is a former name, so this does not apply to the repository that had it; "
        "`quorate repo info {0}` shows its present name",
        scope);
  }
  if (scope == access::kEverything || !ListNamesIn(node, context.caller, scope, 1).empty()) {
    return std::nullopt;
  }
  const std::string fact = fmt::format("there is no repository {} {} so far",
                                       access::IsPrefix(scope) ? "below" : "named", scope);
  const std::string likely = FindLikelyScope(node, context.caller, scope);
  if (likely == scope + "/" || (likely.empty() && !scope.contains('/'))) {
    return fmt::format("{}. For the repositories below it, write {}/", fact, scope);
  }
  return likely.empty() ? fact : fmt::format("{}. Did you mean '{}'?", fact, likely);
}

std::optional<std::string> WarningForRules(const Services& services, const RequestContext& context,
                                           const std::string& scope,
                                           const std::vector<ConfigChange>& changes) {
  cluster::Node& node = services.deps.node;
  std::set<std::string> patterns;
  for (const ConfigChange& change : changes) {
    const std::optional<std::string_view> pattern = git::ProtectedPattern(change.name);
    if (pattern && !change.values.empty() && patterns.size() < kPatternsJudgedMax) {
      patterns.emplace(*pattern);
    }
  }
  std::vector<std::string> warnings;
  if (!patterns.empty()) {
    warnings = WarningsForPatterns(node, context.caller, scope, patterns);
  }
  if (access::IsPrefix(scope) && SetsAnyValue(changes)) {
    if (std::optional<std::string> warning = WarningForScope(services, context, scope)) {
      // Without repositories, only a pattern that is wrong in itself needs a word.
      std::erase_if(warnings, [](const std::string& one) { return one.ends_with("so far"); });
      warnings.insert(warnings.begin(), *std::move(warning));
    }
  }
  for (const auto& rules : node.access().RulesOf(scope)) {
    if (rules->prefix() != scope && std::ranges::any_of(changes, [&rules](const auto& change) {
          return Overlaps(*rules, change);
        })) {
      warnings.push_back(fmt::format("a rule of {} still applies, and {} can only add to it",
                                     rules->prefix(), scope));
    }
  }
  return warnings.empty() ? std::nullopt
                          : std::optional(fmt::format("{}", fmt::join(warnings, "\n")));
}

}  // namespace quorate::service
