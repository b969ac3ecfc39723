#include "cli/import/hidden_refs.h"

#include <algorithm>
#include <cstddef>

#include "cli/common/git_process.h"
#include "git/config/config_variables.h"

namespace quorate::cli {
namespace {

constexpr const char* kHideFromBoth = "transfer.hiderefs";
constexpr const char* kHideFromFetches = "uploadpack.hiderefs";
constexpr const char* kHideFromPushes = "receive.hiderefs";

// Git takes any text. One that the server refuses, such as refs/private/*, usually hides nothing there either.
bool IsUselessHideRule(const std::string& value, const RefIds& refs) {
  git::HiddenRefs alone;
  alone.Add(value);
  return !git::CheckConfigValues(kHideFromBoth, {value}) &&
         std::ranges::none_of(refs, [&alone](const auto& ref) { return alone.Hides(ref.first); });
}

// Git reads the variables in the order of its files, and the server reads transfer.hideRefs first.
void AddHideRule(HideRules& rules, const std::string& name, const std::string& value) {
  if (name == kHideFromBoth &&
      (rules.contains(kHideFromFetches) || rules.contains(kHideFromPushes))) {
    rules[kHideFromFetches].push_back(value);
    rules[kHideFromPushes].push_back(value);
  } else {
    rules[name].push_back(value);
  }
}

}  // namespace

bool IsHideVariable(std::string_view name) {
  return name == kHideFromBoth || name == kHideFromFetches || name == kHideFromPushes;
}

// Included files and the machine's own settings count, as they do for `git upload-pack`.
Result<HideRules> ReadHideRules(const GitFolder& folder, const RefIds& refs) {
  const std::string listed = QUORATE_TRY(folder.Run({"config", "--list", "--null"}));
  HideRules rules;
  for (const std::string_view entry : Pieces(listed, '\0')) {
    const std::size_t end = entry.find('\n');
    if (end == std::string_view::npos || !IsHideVariable(entry.substr(0, end))) {
      continue;
    }
    if (const std::string value(entry.substr(end + 1)); !IsUselessHideRule(value, refs)) {
      AddHideRule(rules, std::string(entry.substr(0, end)), value);
    }
  }
  return rules;
}

HideRules MergeHideRules(HideRules stored, const HideRules& source) {
  for (const auto& [name, values] : source) {
    std::vector<std::string>& merged = stored[name];
    if (std::search(merged.begin(), merged.end(), values.begin(), values.end()) == merged.end()) {
      merged.insert(merged.begin(), values.begin(), values.end());
    }
  }
  return stored;
}

git::HiddenRefs HiddenFromFetches(const HideRules& rules) {
  git::HiddenRefs hidden;
  for (const char* name : {kHideFromBoth, kHideFromFetches}) {
    if (const auto found = rules.find(name); found != rules.end()) {
      std::ranges::for_each(found->second, [&hidden](const std::string& one) { hidden.Add(one); });
    }
  }
  return hidden;
}

}  // namespace quorate::cli
