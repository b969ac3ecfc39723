// Times the plans of placement for a large cluster, without servers. Prints processor seconds as JSON.
#include <fmt/format.h>
#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <nlohmann/json.hpp>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/common/replica_ids.h"
#include "cluster/placement/move_plan.h"
#include "cluster/placement/room_forecast.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kOpenGroups = 4096;
constexpr int kRounds = 20;

template <class Work>
double SecondsOf(const Work& work) {
  const std::clock_t begin = std::clock();
  work();
  return static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC;
}

// A fifth of the origins has 1 to 128 MiB, and a tenth of those has up to 20 forks.
void AddGroups(MovePlanner& planner, std::uint64_t repositories, std::uint64_t nodes) {
  Prng prng(1);
  for (PartitionId id{2}; planner.groups().size() < repositories;) {
    SurveyedGroup group{.partition = id};
    while (group.voters.size() < kDefaultReplicas) {
      if (const NodeId node{1 + prng.Below(nodes)}; !group.HasMember(node)) {
        group.voters.push_back(node);
      }
    }
    group.bytes = prng.OneIn(5) ? std::uint64_t{1} << (20 + prng.Below(8)) : 0;
    const std::uint64_t forks = group.bytes > 0 && prng.OneIn(10) ? 1 + prng.Below(20) : 0;
    group.shared = forks > 0 ? group.bytes : 0;
    group.family = forks > 0 ? id : PartitionId{};
    for (std::uint64_t made = 0; made <= forks; ++made, id = id.Next()) {
      group.partition = id;
      planner.Update(group);
    }
  }
}

// Each move ends in the round after its order. Returns their number.
std::size_t RunRounds(MovePlanner& planner, const BalanceRound& round) {
  std::size_t moves = 0;
  for (int i = 0; i < kRounds; ++i) {
    for (const ReplicaMove& move : planner.Plan(round, {}).continuing) {
      SurveyedGroup group = planner.groups().at(move.partition);
      std::ranges::replace(group.voters, move.move.from, move.move.to);
      planner.Update(group);
      ++moves;
    }
  }
  return moves;
}

// What a node does once for each of its sleeping replicas when the nodes have changed. Returns how many must wake.
std::size_t PlanMembersOnOneNode(const Groups& groups, const NodesForReplicas& nodes) {
  std::size_t incomplete = 0;
  for (const auto& [partition, group] : groups) {
    if (group.HasMember(NodeId{2})) {
      GroupState state{.partition = partition, .leader = FirstReplicaId(NodeId{2})};
      state.members.voters.resize(group.voters.size());
      std::ranges::transform(group.voters, state.members.voters.begin(), FirstReplicaId);
      incomplete += PlanMembers(state, nodes).complete ? 0 : 1;
    }
  }
  return incomplete;
}

nlohmann::json Measure(std::uint64_t repositories, std::uint64_t nodes) {
  BalanceRound round{.moves_max = 150};
  NodesForReplicas without_first{.usable = {}, .leaving = {}, .gone = {NodeId{1}}};
  NodeSpaceMap targets;
  for (NodeId node{1}; node.value <= nodes; node = node.Next()) {
    round.nodes.push_back({.node = node});
    if (node != NodeId{1}) {
      without_first.usable.push_back(node);
      targets[node] = {};
    }
  }
  nlohmann::json result;
  MovePlanner planner;
  result["load_table"] = SecondsOf([&] { AddGroups(planner, repositories, nodes - 1); });
  result["round"] = SecondsOf([&] { result["moves"] = RunRounds(planner, round); }) / kRounds;
  const Groups& groups = planner.groups();
  Groups open(groups.begin(), groups.upper_bound(PartitionId{kOpenGroups}));
  for (auto& [partition, group] : open) {
    group.leader = group.voters.front();
  }
  result["leader_plan"] = SecondsOf([&] { PlanLeaderMove(open, round.nodes); });
  result["member_plans"] =
      SecondsOf([&] { result["woken"] = PlanMembersOnOneNode(groups, without_first); });
  result["forecast"] =
      SecondsOf([&] { ForecastRoom(groups, targets, without_first.gone, kDefaultReplicas); });
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  result["peak_bytes"] = usage.ru_maxrss * 1024;
  return result;
}

}  // namespace
}  // namespace quorate::cluster

int main(int argc, char** argv) {
  std::uint64_t repositories = 1'000'000;
  std::uint64_t nodes = 50;
  CLI::App app("Times the plans of placement after the last node has joined.");
  app.add_option("--repositories", repositories)->capture_default_str();
  app.add_option("--nodes", nodes)->capture_default_str()->check(CLI::Range(4, 1000));
  CLI11_PARSE(app, argc, argv);
  fmt::print("{}\n", quorate::cluster::Measure(repositories, nodes).dump());
}
