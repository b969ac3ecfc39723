#include "archive/restore/tightened_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

#include "access/records.h"
#include "archive/format/words.h"
#include "git/config/config_value.h"
#include "git/config/repository_settings.h"
#include "git/rules/hidden_refs.h"
#include "git/rules/push_rules.h"
#include "git/rules/ref_protection.h"

namespace quorate::archive {
namespace {

using Holder = git::RefProtection::Holder;
using Holders = git::RefProtection::Holders;

constexpr std::array<const char*, 3> kHidingVariables = {"transfer.hiderefs", "uploadpack.hiderefs",
                                                         "receive.hiderefs"};

struct HidingService {
  const char* variable;  // The service reads it last.
  git::HiddenRefs git::RepositorySettings::*hidden;
  const char* right;
};
constexpr std::array<HidingService, 2> kHidingServices = {
    {{"uploadpack.hiderefs", &git::RepositorySettings::hidden_from_fetches, "fetch"},
     {"receive.hiderefs", &git::RepositorySettings::hidden_from_pushes, "push to"}}};

struct ProtectedAct {
  const char* variable;
  Holders git::RefProtection::*holders;
  const char* right;
};
constexpr std::array<ProtectedAct, 3> kProtectedActs = {
    {{"push", &git::RefProtection::push, "push to"},
     {"force", &git::RefProtection::force, "force-push"},
     {"delete", &git::RefProtection::remove, "delete"}}};

git::RepositorySettings SettingsOf(const Variables& variables) {
  std::vector<git::ConfigEntry> entries;
  for (const auto& [name, values] : variables) {
    if (!values.empty()) {
      entries.push_back({.name = name, .values = values});
    }
  }
  return git::ParseRepositorySettings(entries);
}

std::vector<std::string> ValuesIn(const Variables& variables, const std::string& name) {
  const auto found = variables.find(name);
  return found == variables.end() ? std::vector<std::string>() : found->second;
}

// A reference is hidden exactly if the longest of these names that covers it is.
std::set<std::string> ListHidingNames(const Variables& moment, const Variables& later) {
  std::set<std::string> names;
  for (const char* variable : kHidingVariables) {
    for (const Variables* variables : {&moment, &later}) {
      for (const std::string& value : ValuesIn(*variables, variable)) {
        std::string name = value.substr(0, value.find_last_not_of('/') + 1);
        name.erase(0, name.starts_with('!') ? 1 : 0);
        name.erase(0, name.starts_with('^') ? 1 : 0);
        names.insert(std::move(name));
      }
    }
  }
  names.erase("");
  return names;
}

// Takes the later variables, and appends what only the moment hides. A name sorts before those below it, so their values
// follow its own.
void TightenHiding(const Variables& moment, const Variables& later, TightenedRules& found) {
  const git::RepositorySettings before = SettingsOf(moment);
  const git::RepositorySettings after = SettingsOf(later);
  const std::set<std::string> names = ListHidingNames(moment, later);
  Variables merged;
  for (const char* variable : kHidingVariables) {
    merged[variable] = ValuesIn(later, variable);
  }
  const std::size_t known = found.rights.size();
  for (const HidingService& service : kHidingServices) {
    git::HiddenRefs hidden = after.*service.hidden;
    for (const std::string& name : names) {
      const bool was_hidden = (before.*service.hidden).Hides(name);
      const bool hides = was_hidden || (after.*service.hidden).Hides(name);
      if (hides && !was_hidden) {
        found.rights.push_back(fmt::format("the right to {} {}", service.right, name));
      }
      if (hidden.Hides(name) != hides) {
        hidden.Add(merged[service.variable].emplace_back(hides ? name : "!" + name));
      }
    }
  }
  if (found.rights.size() > known) {
    found.changes.merge(merged);
  }
}

bool HasAllWriters(const Holders& holders) {
  return std::ranges::count(holders, "writers", &Holder::name) > 0;
}

// Returns the holders that keep their right, and the names of those that lose it.
std::pair<Holders, std::vector<std::string>> CompareHolders(const Holders& before,
                                                            const Holders& after) {
  if (HasAllWriters(after)) {
    return {before, {}};
  }
  if (HasAllWriters(before)) {
    return {after, {"writers"}};
  }
  Holders kept;
  std::vector<std::string> lost;
  for (const Holder& holder : before) {
    const auto is_same = [&holder](const Holder& other) {
      return other.name == holder.name &&
             (holder.created_unix_micros == 0 || other.created_unix_micros == 0 ||
              access::IsSameCreation(holder.created_unix_micros, other.created_unix_micros));
    };
    if (std::ranges::any_of(after, is_same)) {
      kept.push_back(holder);
    } else if (!git::IsKeyword(holder.name)) {
      lost.push_back(holder.name);
    }
  }
  return {kept, lost};
}

void TightenProtection(const git::RefProtection* before, const git::RefProtection& after,
                       TightenedRules& found) {
  const Holders everybody = git::RefProtection().push;
  const std::size_t known = found.rights.size();
  Variables merged;
  for (const ProtectedAct& act : kProtectedActs) {
    const auto [kept, lost] =
        CompareHolders(before == nullptr ? everybody : before->*act.holders, after.*act.holders);
    if (!lost.empty()) {
      found.rights.push_back(
          fmt::format("the right of {} to {} {}", fmt::join(lost, ", "), act.right, after.pattern));
    }
    // A new rule needs all three variables, because two of them default to `nobody`.
    if (!lost.empty() || before == nullptr) {
      const Result<std::vector<std::string>> values = git::FormatHolders(kept);
      merged[fmt::format("{}{}.{}", git::kProtectSection, after.pattern, act.variable)] =
          values && !values->empty() ? *values : std::vector<std::string>{"nobody"};
    }
  }
  if (found.rights.size() > known) {
    found.changes.merge(merged);
  }
}

// A list of signers takes no right away unless signatures are verified.
void TightenSigners(const Variables& moment, const Variables& later, TightenedRules& found) {
  const git::PushRules after = SettingsOf(later).push_rules;
  const auto [kept, lost] = CompareHolders(SettingsOf(moment).push_rules.signers, after.signers);
  if (after.verified_only && !lost.empty()) {
    found.rights.push_back(fmt::format("the right of {} to sign commits", fmt::join(lost, ", ")));
    const Result<std::vector<std::string>> values = git::FormatHolders(kept);
    found.changes[std::string(git::kSignersRule)] = values ? *values : std::vector<std::string>();
  }
}

int RankForcePushes(const Variables& variables) {
  return SettingsOf(variables).deny_non_fast_forwards ? 0 : 1;
}

int RankDeletions(const Variables& variables) {
  return SettingsOf(variables).deny_deletes ? 0 : 1;
}

int RankDeletionOfDefaultBranch(const Variables& variables) {
  using DenyAction = git::RepositorySettings::DenyAction;
  const DenyAction action = SettingsOf(variables).deny_delete_current;
  if (action == DenyAction::kRefuse) {
    return 0;
  }
  return action == DenyAction::kUnset ? 1 : 2;  // By default a push may still replace the branch.
}

// A client may ask for visible references, for all tips, for all reachable commits, or for anything.
int RankFetchesById(const Variables& variables) {
  const git::RepositorySettings settings = SettingsOf(variables);
  const auto allows = [&](const char* name) {
    const std::vector<std::string> values = ValuesIn(variables, name);
    return values.empty() ? settings.allow_any_id_in_want
                          : git::ParseConfigBool(values.back()).value_or(false);
  };
  if (!settings.checks_wants) {
    return 3;
  }
  if (allows("uploadpack.allowreachablesha1inwant")) {
    return 2;
  }
  return allows("uploadpack.allowtipsha1inwant") ? 1 : 0;
}

// Variables that together limit one right of all clients.
struct Denial {
  std::string_view variables;               // Separated by spaces.
  int (*rank)(const Variables& variables);  // A higher rank allows all that a lower one does.
  const char* right;
};
constexpr std::array<Denial, 4> kDenials = {
    {{"receive.denynonfastforwards", RankForcePushes, "force-push branches"},
     {"receive.denydeletes", RankDeletions, "delete branches"},
     {"receive.denydeletecurrent", RankDeletionOfDefaultBranch, "delete the default branch"},
     {"uploadpack.allowanysha1inwant uploadpack.allowreachablesha1inwant "
      "uploadpack.allowtipsha1inwant",
      RankFetchesById, "fetch objects by id"}}};

void TightenDenials(const Variables& moment, const Variables& later, TightenedRules& found) {
  for (const Denial& denial : kDenials) {
    if (denial.rank(later) >= denial.rank(moment)) {
      continue;
    }
    found.rights.push_back(fmt::format("the right to {}", denial.right));
    for (const std::string_view word : WordsOf(denial.variables, ' ')) {
      const std::string name(word);
      found.changes[name] = ValuesIn(later, name);
    }
  }
}

}  // namespace

TightenedRules FindTightenedRules(const Variables& moment, const Variables& later) {
  TightenedRules found;
  TightenHiding(moment, later, found);
  TightenDenials(moment, later, found);
  TightenSigners(moment, later, found);
  const std::vector<git::RefProtection> before = SettingsOf(moment).protections;
  const std::vector<git::RefProtection> after = SettingsOf(later).protections;
  for (const git::RefProtection& rule : after) {
    const auto same = std::ranges::find(before, rule.pattern, &git::RefProtection::pattern);
    TightenProtection(same == before.end() ? nullptr : &*same, rule, found);
  }
  return found;
}

}  // namespace quorate::archive
