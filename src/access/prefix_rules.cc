#include "access/prefix_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "access/rule_records.h"
#include "base/bytes.h"
#include "git/config/config_value.h"
#include "git/rules/ref_patterns.h"

namespace quorate::access {
namespace {

constexpr std::string_view kLfsRule = "pushrule.lfs";

}  // namespace

PrefixRules::PrefixRules(std::string prefix, std::string_view record)
    : prefix_(std::move(prefix)),
      bytes_(prefix_.size() + record.size()),
      variables_(DecodeRuleVariables(record)),
      push_rules_(git::ParsePushRules(variables_)) {
  push_rules_.lfs_files = std::ranges::count(variables_, kLfsRule, &git::ConfigEntry::name) > 0;
  for (const git::ConfigEntry& variable : variables_) {
    if (const std::optional<std::string_view> pattern = git::ProtectedPattern(variable.name)) {
      const std::string beginning(git::LiteralBeginning(*pattern));
      git::ReadProtection(variable.name, variable.values, protections_[beginning]);
      beginning_sizes_.insert(beginning.size());
    }
  }
}

std::vector<git::RefProtection> PrefixRules::ProtectionsOf(std::string_view ref) const {
  std::vector<git::RefProtection> matching;
  for (const std::size_t size : beginning_sizes_) {
    if (size > ref.size()) {
      break;
    }
    if (const auto found = protections_.find(ref.substr(0, size)); found != protections_.end()) {
      std::ranges::copy_if(found->second, std::back_inserter(matching),
                           [ref](const git::RefProtection& rule) { return rule.Matches(ref); });
    }
  }
  return matching;
}

bool PrefixRules::ChecksNewHistory() const {
  const auto limits_pushes = [](const git::RefProtection& rule) {
    return rule.push != git::RefProtection().push;
  };
  return push_rules_.validate_commits() || !push_rules_.branch.empty() ||
         std::ranges::any_of(protections_, [&limits_pushes](const auto& alike) {
           return std::ranges::any_of(alike.second, limits_pushes);
         });
}

Status CheckPrefixVariable(std::string_view name, const std::vector<std::string>& values) {
  if (!name.starts_with(git::kProtectSection) && !name.starts_with(git::kPushRuleSection)) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("a prefix takes only protect.* and pushRule.*; set {} in each repository",
                    Printable(name)));
  }
  if (values.size() > git::kConfigValuesMax || !std::ranges::all_of(values, git::IsConfigValue)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("a variable has at most {} values of at most {} bytes, without NUL",
                             git::kConfigValuesMax, git::kConfigValueBytesMax));
  }
  if (name == kLfsRule && !values.empty() && git::ParseConfigBool(values.back()) == false) {
    return Error(Code::kInvalidArgument,
                 "a prefix can only add checks; turn pushRule.lfs off in each repository");
  }
  return Ok();
}

Status StagePrefixRules(txn::Transaction& transaction, const std::string& prefix,
                        std::size_t spare_bytes,
                        const std::function<Status(RuleVariables&)>& edit) {
  const std::string key = Key{.kind = Key::Kind::kRules, .first = prefix}.Encode();
  const std::string before = QUORATE_TRY(transaction.FindKey(key)).value_or("");
  RuleVariables variables;
  for (git::ConfigEntry& variable : DecodeRuleVariables(before)) {
    variables[variable.name] = std::move(variable.values);
  }
  QUORATE_TRY(edit(variables));
  std::string after = EncodeRuleVariables(variables);
  if (after.size() > std::min(kPrefixRulesBytesMax, before.size() + spare_bytes)) {
    return Error(
        Code::kResourceExhausted,
        fmt::format("the rules of a prefix may have {} MiB, and those of all prefixes {} MiB",
                    kPrefixRulesBytesMax >> 20, kAllRulesBytesMax >> 20));
  }
  if (after == before) {
    return Ok();
  }
  return transaction.StageKey(key, std::nullopt,
                              after.empty() ? std::nullopt : std::optional(std::move(after)));
}

}  // namespace quorate::access
