// PrefixRules: the protected references and the rules for commits of all repositories below a prefix
// (docs/decisions/0066-rules-of-a-prefix-are-layers.md).
//
// They are the variables protect.* and pushRule.* of a repository's configuration, in one record of the meta partition.
// Immutable and shared; safe from any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/records.h"
#include "base/result.h"
#include "git/config/repository_config.h"
#include "git/rules/push_rules.h"
#include "git/rules/ref_protection.h"
#include "txn/transaction.h"

namespace quorate::access {

inline constexpr std::size_t kPrefixRulesBytesMax = 1 << 20;  // Of one prefix.
inline constexpr std::size_t kAllRulesBytesMax = 16 << 20;

class PrefixRules {
 public:
  // A record that cannot be read becomes a rule that forbids every push.
  PrefixRules(std::string prefix, std::string_view record);

  const std::string& prefix() const { return prefix_; }
  // In the order of names.
  const std::vector<git::ConfigEntry>& variables() const { return variables_; }
  std::size_t bytes() const { return bytes_; }

  // Unlike in a repository, `lfs_files` is false unless it is set.
  const git::PushRules& push_rules() const { return push_rules_; }
  // Those that match. It tries only patterns that begin like the reference.
  std::vector<git::RefProtection> ProtectionsOf(std::string_view ref) const;
  // Whether the first push to a repository can break one of the rules.
  bool ChecksNewHistory() const;

 private:
  const std::string prefix_;
  const std::size_t bytes_;
  const std::vector<git::ConfigEntry> variables_;
  git::PushRules push_rules_;
  // By git::LiteralBeginning() of their patterns.
  std::map<std::string, std::vector<git::RefProtection>, std::less<>> protections_;
  std::set<std::size_t> beginning_sizes_;
};

// kInvalidArgument: a prefix cannot have this variable, or not with these values. `name` is canonical.
Status CheckPrefixVariable(std::string_view name, const std::vector<std::string>& values);

// Stages the changes of `edit` to the variables of a prefix. A variable without values is removed. For
// AccessChanges::Run(). kResourceExhausted: the record would exceed kPrefixRulesBytesMax, or grow by more than
// `spare_bytes`.
using RuleVariables = std::map<std::string, std::vector<std::string>>;
Status StagePrefixRules(txn::Transaction& transaction, const std::string& prefix,
                        std::size_t spare_bytes, const std::function<Status(RuleVariables&)>& edit);

}  // namespace quorate::access
