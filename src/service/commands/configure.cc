#include "service/commands/configure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "access/prefix_rules.h"
#include "base/bytes.h"
#include "cluster/common/versions.h"
#include "git/config/config_variables.h"
#include "git/rules/push_rules.h"
#include "git/rules/ref_protection.h"
#include "service/commands/change_access.h"
#include "service/commands/transact.h"
#include "service/events/record_change.h"
#include "txn/blocking.h"

namespace quorate::service {
namespace {

using Values = std::vector<std::string>;

// A rule that names users and groups means those of this moment, also if others get their names later. `before` is the
// stored rule: a name in it that is no longer there stays as it is, so that a tool can send the same rule again. Blocks.
Result<Values> StoredValues(cluster::Node& node, const access::Caller& caller,
                            std::string_view variable, const Values& values, const Values& before) {
  if (!git::NamesHolders(variable) || std::ranges::all_of(values, git::IsKeyword)) {
    return values;
  }
  QUORATE_TRY(txn::AwaitSnapshot(
      node.meta()));  // They may have been created through another node just now.
  const git::RefProtection::Holders former = git::ParseHolders(before);
  git::RefProtection::Holders holders;
  for (const std::string& name : values) {
    const auto same = std::ranges::find(former, name, &git::RefProtection::Holder::name);
    if (same != former.end() && !node.access().IsThere({.name = name})) {
      holders.push_back(*same);
      continue;
    }
    holders.push_back(QUORATE_TRY(node.access().FindHolders(caller, {name})).front());
  }
  return git::FormatHolders(holders);
}

// A node of release 0.4.0 would ignore these values, and accept unsigned commits.
Status CheckVersionKnowsRules(cluster::Node& node, const std::vector<ConfigChange>& changes) {
  const auto is_new = [](const ConfigChange& change) {
    return change.name == git::kSignedRule
               ? std::ranges::contains(change.values, git::kVerifiedLevel)
               : change.name == git::kSignersRule && !change.values.empty();
  };
  if (std::ranges::none_of(changes, is_new)) {
    return Ok();
  }
  QUORATE_TRY(txn::AwaitSnapshot(node.meta()));  // The version may have risen just now.
  if (node.version().in_use() >= cluster::kVersionOfSigners) {
    return Ok();
  }
  return Error(
      Code::kConflict,
      fmt::format("verified signatures need cluster version {}: upgrade all nodes, and run "
                  "`quorate cluster finalize`",
                  cluster::kVersionOfSigners));
}

struct ConfigSize {
  std::size_t variables = 0;
  std::size_t bytes = 0;
};

Result<ConfigSize> SizeOf(txn::Transaction& transaction, RepositoryId repository) {
  ConfigSize size;
  const auto add = [&size](const git::ConfigEntry& entry) {
    size.variables += 1;
    size.bytes += entry.name.size();
    for (const std::string& value : entry.values) {
      size.bytes += value.size();
    }
    return true;
  };
  QUORATE_TRY(transaction.ForEachConfig(repository, "", add));
  return size;
}

// Every push and fetch reads the whole configuration. One that is too large already may shrink.
Status CheckGrowth(const ConfigSize& before, const ConfigSize& after) {
  constexpr std::size_t kVariablesMax = 10'000;
  constexpr std::size_t kBytesMax = 4 << 20;
  if (after.variables <= std::max(kVariablesMax, before.variables) &&
      after.bytes <= std::max(kBytesMax, before.bytes)) {
    return Ok();
  }
  return Error(
      Code::kResourceExhausted,
      fmt::format("the configuration of a repository may have at most {} variables and {} MiB",
                  kVariablesMax, kBytesMax >> 20));
}

// Variables that other programs store here may hold secrets. Rules do not.
bool ShowsValues(const ConfigChange& change) {
  return change.values.empty() || change.name.starts_with(git::kProtectSection) ||
         change.name.starts_with(git::kPushRuleSection);
}

std::string ValuesForLog(const ConfigChange& change) {
  constexpr std::size_t kShownBytesMax = 1000;
  return ShowsValues(change)
             ? fmt::format("{}", fmt::join(change.values, ", ")).substr(0, kShownBytesMax)
             : "(not shown)";
}

nlohmann::ordered_json DetailsOfConfiguration(const std::vector<ConfigChange>& changes) {
  nlohmann::ordered_json variables = nlohmann::ordered_json::array();
  for (const ConfigChange& change : changes) {
    variables.push_back({{"name", change.name},
                         {"values", ShowsValues(change) ? nlohmann::ordered_json(change.values)
                                                        : nlohmann::ordered_json()}});
  }
  return {{"variables", std::move(variables)}};
}

Status StageChange(cluster::Node& node, const access::Caller& caller, RepositoryId repository,
                   const ConfigChange& change, txn::Transaction& transaction) {
  QUORATE_TRY(git::CheckConfigValues(change.name, change.values));
  QUORATE_TRY(git::CheckConfigPatterns(change.name, change.values));
  std::optional<Values> expected = change.expected;
  const Values before = QUORATE_TRY(transaction.FindConfig(repository, change.name));
  if (expected == git::ValuesForPeople(change.name, before)) {
    expected = before;
  }
  Values stored = QUORATE_TRY(StoredValues(node, caller, change.name, change.values, before));
  return transaction.StageConfig(repository, change.name, std::move(expected), std::move(stored));
}

Status EditRules(cluster::Node& node, const access::Caller& caller,
                 const std::vector<ConfigChange>& changes, access::RuleVariables& variables) {
  for (const ConfigChange& change : changes) {
    Values& values = variables[change.name];
    if (change.expected && change.expected != git::ValuesForPeople(change.name, values)) {
      return Error(Code::kConflict,
                   fmt::format("{} has other values than expected", Printable(change.name)));
    }
    values = QUORATE_TRY(StoredValues(node, caller, change.name, change.values, values));
  }
  return Ok();
}

std::string DescribeRuleChanges(const std::string& prefix,
                                const std::vector<ConfigChange>& changes) {
  std::string text = "change rules of " + prefix + ":";
  for (const ConfigChange& change : changes) {
    text += fmt::format(" {}=[{}]", change.name, ValuesForLog(change));
  }
  return text;
}

}  // namespace

bool SetsAnyValue(const std::vector<ConfigChange>& changes) {
  return std::ranges::any_of(changes, [](const ConfigChange& one) { return !one.values.empty(); });
}

Result<std::vector<NodeId>> ConfigurePrefix(const Services& services, const RequestContext& context,
                                            const std::string& prefix,
                                            const std::vector<ConfigChange>& changes) {
  cluster::Node& node = services.deps.node;
  const auto stage = [&](txn::Transaction& transaction) {
    return access::StagePrefixRules(transaction, prefix, node.access().SpareRuleBytes(),
                                    [&](access::RuleVariables& variables) {
                                      return EditRules(node, context.caller, changes, variables);
                                    });
  };
  const auto make = [&](access::AccessChanges& records) -> Status {
    for (const ConfigChange& change : changes) {
      QUORATE_TRY(access::CheckPrefixVariable(change.name, change.values));
      QUORATE_TRY(git::CheckConfigValues(change.name, change.values));
      QUORATE_TRY(git::CheckConfigPatterns(change.name, change.values));
    }
    QUORATE_TRY(CheckVersionKnowsRules(node, changes));
    return records.Run(stage);
  };
  return ChangeAccess(services, context,
                      {.action = Action::kManageRules,
                       .scope = prefix,
                       .what = DescribeRuleChanges(prefix, changes)},
                      make);
}

Result<Lsn> Configure(const Services& services, const RequestContext& context,
                      cluster::Repository& repository, const std::vector<ConfigChange>& changes) {
  QUORATE_TRY(CheckVersionKnowsRules(services.deps.node, changes));
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const ConfigSize before = QUORATE_TRY(SizeOf(transaction, repository.id()));
    for (const ConfigChange& change : changes) {
      QUORATE_TRY(
          StageChange(services.deps.node, context.caller, repository.id(), change, transaction));
    }
    return CheckGrowth(before, QUORATE_TRY(SizeOf(transaction, repository.id())));
  };
  const Result<txn::CommitOutcome> outcome = RecordChange<txn::CommitOutcome>(
      services, context,
      RepositoryEvent("repository.configured", context, repository,
                      DetailsOfConfiguration(changes)),
      [&] { return Transact(services, context, Action::kConfigure, repository, stage); });
  if (MayHaveChanged(outcome)) {
    for (const ConfigChange& change : changes) {
      services.deps.logger.Info("repository configured",
                                {{"by", context.actor},
                                 {"repository", repository.name()},
                                 {"variable", change.name},
                                 {"values", ValuesForLog(change)},
                                 {"outcome", outcome ? "committed" : "unknown"}});
    }
  }
  return QUORATE_TRY(outcome).lsn;
}

}  // namespace quorate::service
