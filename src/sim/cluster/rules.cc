// The rules of prefixes in a simulation run. Each event meets a change of them.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/access_changes.h"
#include "access/prefix_rules.h"
#include "cluster/meta/event_feed.h"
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

// Returns the position and the prefix of each event that has added a rule.
std::vector<std::pair<std::string, std::string>> RulesInFeed(NodeLife& life) {
  std::vector<std::pair<std::string, std::string>> rules;
  if (const Result<txn::Snapshot> meta = life.node().meta().LocalSnapshot()) {
    static_cast<void>(cluster::ForEachEventAfter(
        *meta, "", [&rules](std::string_view position, const access::Event& event) {
          if (event.type == "rule.created") {
            rules.emplace_back(position, event.scope);
          }
          return true;
        }));
  }
  return rules;
}

}  // namespace

void SimulationRun::AddRule(const std::string& prefix) {
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr) {
    return;
  }
  const auto is_acknowledged = std::make_shared<std::atomic<bool>>(false);
  rules_[prefix] = is_acknowledged;
  rules_in_feed_[prefix] = life->node().metadata().events.is_on();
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

// All nodes apply the same rules, and those that were acknowledged. Each rule has one event, at the
// same position on all nodes.
std::string SimulationRun::FindMissingRule() const {
  const std::set<std::string> first = PrefixesWithRules(*place_.nodes().front()->life());
  const auto events = RulesInFeed(*place_.nodes().front()->life());
  for (const auto& [prefix, is_in_feed] : rules_in_feed_) {
    const auto count = std::ranges::count(std::views::values(events), prefix);
    if (count > static_cast<int>(first.contains(prefix)) ||
        (is_in_feed && first.contains(prefix) && count == 0)) {
      return fmt::format("the rule of {} has {} events", prefix, count);
    }
  }
  for (const auto& node : place_.nodes()) {
    if (PrefixesWithRules(*node->life()) != first) {
      return node->name() + " has other rules than the first node";
    }
    if (RulesInFeed(*node->life()) != events) {
      return node->name() + " has other events than the first node";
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
