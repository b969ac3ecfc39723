// The rules of prefixes in a simulation run. Each event meets a change of them.
#include <fmt/format.h>

#include <memory>
#include <set>
#include <string>

#include "access/access_changes.h"
#include "access/prefix_rules.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

std::set<std::string> PrefixesWithRules(NodeLife& life) {
  std::set<std::string> prefixes;
  for (const auto& rules : life.node().access().RulesWithin(access::kEverything)) {
    if (!rules->ProtectionsOf("refs/heads/main").empty()) {
      prefixes.insert(rules->prefix());
    }
  }
  return prefixes;
}

}  // namespace

void SimulationRun::AddRule(const std::string& prefix) {
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr) {
    return;
  }
  const auto is_acknowledged = std::make_shared<std::atomic<bool>>(false);
  rules_[prefix] = is_acknowledged;
  errands_.emplace_back([life = std::move(life), prefix, is_acknowledged]() mutable {
    const auto edit = [](access::RuleVariables& variables) {
      variables["protect.refs/heads/main.push"] = {"writers"};
      return Ok();
    };
    const auto stage = [&](txn::Transaction& transaction) {
      return access::StagePrefixRules(transaction, prefix, access::kAllRulesBytesMax, edit);
    };
    *is_acknowledged = life->node().metadata().ChangeAccess("story").Run(stage) && !life->dead();
    life.reset();
  });
}

// All nodes apply the same rules, and those that were acknowledged.
std::string SimulationRun::FindMissingRule() const {
  const std::set<std::string> first = PrefixesWithRules(*place_.nodes().front()->life());
  for (const auto& node : place_.nodes()) {
    if (PrefixesWithRules(*node->life()) != first) {
      return node->name() + " has other rules than the first node";
    }
  }
  for (const auto& [prefix, is_acknowledged] : rules_) {
    if (*is_acknowledged && !first.contains(prefix)) {
      return fmt::format("the rule of {} is lost", prefix);
    }
  }
  return "";
}

}  // namespace quorate::sim
