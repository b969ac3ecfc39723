// Faults after which the fault model allows a loss. The simulation run forgives what the cluster has announced, and no more.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "cluster/cluster_admin.h"
#include "cluster/common/replica_ids.h"
#include "cluster/recovery/recovery_file.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

// The balancer may have moved a replica to a node that was lost a moment later.
bool HasOtherVoters(const cluster::Survivors& survivors, PartitionId partition,
                    const std::vector<NodeId>& voters) {
  const auto is_other = [&voters](ReplicaId voter) {
    return std::ranges::count(voters, cluster::NodeOf(voter)) == 0;
  };
  for (const cluster::NodeSummary& node : survivors.nodes()) {
    for (const cluster::ReplicaSummary& replica : node.replicas) {
      if (replica.partition == partition &&
          (replica.voters.empty() || std::ranges::any_of(replica.voters, is_other))) {
        return true;
      }
    }
  }
  return false;
}

// The catalog with the longer log continues, because the other may not know every survivor. Any history of a repository will do.
cluster::RecoveryPlan ChooseHistories(cluster::Survivors& survivors, Prng& prng) {
  std::vector<cluster::HistoryChoice> choices;
  for (cluster::RecoveryPlan plan = survivors.Plan().value();; plan = survivors.Plan().value()) {
    const auto fork = std::ranges::find_if(plan.forks, [&choices](const auto& one) {
      return !one.chosen || (!one.repository.empty() &&
                             std::ranges::count(choices, one.repository,
                                                &cluster::HistoryChoice::repository) == 0);
    });
    if (fork == plan.forks.end()) {
      return plan;
    }
    const auto length = [](const auto& history) {
      return std::pair(history.last.term, history.last.lsn);
    };
    const cluster::RecoveryPlan::History& history =
        fork->partition == kMetaPartition ? *std::ranges::max_element(fork->histories, {}, length)
                                          : fork->histories[prng.Below(fork->histories.size())];
    choices.push_back({.repository = fork->repository, .node = history.nodes.front()});
    QUORATE_CHECK(survivors.Choose(choices).has_value());
  }
}

// A group stays untouched only if a voter has the chosen log.
bool OnlyALearnerHasLog(const cluster::Survivors& survivors,
                        const cluster::RecoveryPlan::Group& group) {
  return std::ranges::none_of(survivors.nodes(), [&group](const cluster::NodeSummary& node) {
    return std::ranges::any_of(node.replicas, [&group](const cluster::ReplicaSummary& replica) {
      return replica.partition == group.partition && replica.last.lsn == group.last.lsn &&
             std::ranges::count(replica.voters, replica.replica) > 0;
    });
  });
}

// Empty once every node has compared the result of its recovery with the plan, and has discarded what was set aside.
std::string FinishRecoveries(RunState& place) {
  for (const auto& node : place.nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    if (life == nullptr) {
      continue;
    }
    const cluster::RecoveryReport report =
        life->node().admin().DescribeRecovery().at(life->node().id()).value();
    for (const cluster::RecoveryReport::Difference& one : report.differences) {
      place.Fail(fmt::format("after the recovery {} {}", one.repository, one.what));
    }
    if (report.unchecked > 0) {
      return node->name() + " has not compared the result with the plan";
    }
    if (std::ranges::any_of(report.set_aside, &cluster::RecoveryReport::SetAside::unchosen)) {
      static_cast<void>(life->node().admin().DiscardKept(life->node().id()));
      return node->name() + " keeps what the recovery did not choose";
    }
  }
  return {};
}

}  // namespace

void SimulationRun::LoseMajority() {
  if (AnyNodeAtRest(2) != nullptr) {
    LoseNodes({});
  }
}

// Chance alone rarely takes the majority of the catalog and leaves that of a repository.
void SimulationRun::LoseAllButOneMajority() {
  if (const SimulatedNode* const node = AnyNodeAtRest(5)) {
    std::vector<NodeId> spared = ListVoters(*node->life(), place_.Choose(prng_)->partition);
    spared.resize(std::min(spared.size(), spared.size() / 2 + 1));
    LoseNodes(spared);
  }
}

// Nodes are lost for good: all but `spared`, or else any, while one of the others may be behind or damaged.
void SimulationRun::LoseNodes(const std::vector<NodeId>& spared) {
  std::vector<std::pair<PartitionId, std::vector<NodeId>>> groups;
  for (const auto& repository : place_.repositories()) {
    groups.emplace_back(repository->partition,
                        ListVoters(*AnyNode().life(), repository->partition));
  }
  const bool undisturbed = !spared.empty() || prng_.OneIn(2);
  if (!undisturbed) {
    Isolate(AnyNode());
    Work(milliseconds(prng_.Below(2000)));
  }
  may_harm_ = false;
  place_.disks_meant = 0;
  const std::size_t left = spared.empty() ? size() - 1 - prng_.Below(size() - 1) : spared.size();
  while (size() > left) {
    SimulatedNode& node = AnyNode();
    if (std::ranges::count(spared, node.id()) > 0) {
      continue;
    }
    Tell(fmt::format("{}, node {}, is lost for good", node.name(), node.id().value));
    lost_.push_back(node.id());
    node.CutPower(prng_);
    place_.Remove(node);
  }
  network_.Heal();
  std::map<PartitionId, std::vector<NodeId>> intact;
  for (const auto& [partition, voters] : groups) {
    const auto survives = [nodes = place_.nodes()](NodeId id) {
      return std::ranges::count(nodes, id, &SimulatedNode::id) > 0;
    };
    if (undisturbed && voters.size() > 1 &&
        2 * std::ranges::count_if(voters, survives) > std::ssize(voters)) {
      intact.emplace(partition, voters);
    }
  }
  Recover(intact);
  Calm();
  Eventually([this] { return FinishRecoveries(place_); });
}

// `intact` has the voters of each group of which most have survived. False: the cluster needs no recovery.
bool SimulationRun::Recover(const std::map<PartitionId, std::vector<NodeId>>& intact) {
  RunState::Nodes running = place_.nodes();
  std::erase_if(running, [](const auto& node) { return node->life() == nullptr; });
  std::stable_partition(running.begin(), running.end(), [](const auto& node) {
    return !node->life()->node().meta().status().fenced;
  });
  const SimulatedNode& asked = *running.front();
  const auto cluster_of = [](const SimulatedNode& node) {
    const std::shared_ptr<NodeLife> life = node.life();
    const auto cluster =
        life ? life->node().admin().DescribeCluster() : Error(Code::kUnavailable, "");
    return cluster ? cluster->id : std::string();
  };
  const std::string before = cluster_of(asked);
  bool needed = true;
  Eventually([&]() -> std::string {
    const std::shared_ptr<NodeLife> life = asked.life();
    const auto summaries = life->node().admin().AskForRecovery();
    if (!summaries) {
      needed = summaries.error().code() != Code::kConflict;
      return needed ? summaries.error().ToString() : "";
    }
    cluster::Survivors survivors;
    for (const std::string& summary : *summaries) {
      QUORATE_CHECK(survivors.Add(summary).has_value());
    }
    if (survivors.nodes().size() < running.size()) {
      return "not all survivors answer";
    }
    const cluster::RecoveryPlan plan = ChooseHistories(survivors, prng_);
    for (const auto& repository : place_.repositories()) {
      if (!repository->forgiven &&
          std::ranges::count(plan.forks, repository->partition.load(),
                             &cluster::RecoveryPlan::Fork::partition) > 0) {
        place_.Fail(repository->name + " has one history, and the recovery asks for a choice");
      }
    }
    for (const cluster::HistoryChoice& choice : survivors.choices()) {
      Tell("a history is chosen: " + choice.ToString());
    }
    Forgive(plan);
    for (const cluster::RecoveryPlan::Group& group : plan.groups) {
      if (!group.untouched && intact.contains(group.partition) &&
          !OnlyALearnerHasLog(survivors, group) &&
          std::ranges::count(plan.set_aside, group.partition,
                             &cluster::RecoveryPlan::SetAside::partition) == 0 &&
          !HasOtherVoters(survivors, group.partition, intact.at(group.partition))) {
        place_.Fail(fmt::format("partition {} has a majority, and the recovery leaves it one voter",
                                group.partition.value));
      }
    }
    std::vector<NodeId> ids;
    for (const auto& node : running) {
      ids.push_back(node->id());
    }
    const Result<std::string> begun = life->node().admin().BeginRecovery(ids, survivors.choices());
    return begun ? "" : begun.error().ToString();
  });
  Tell(needed ? "the survivors recover" : "every group has a majority");
  if (!needed || place_.failure()) {
    return false;
  }
  if (running.size() == size() && prng_.OneIn(3)) {
    CutPower();
    Repair();
  }
  Eventually([&]() -> std::string {
    for (const auto& node : running) {
      if (node->life() == nullptr) {
        return node->name() + " does not run";
      }
      if (cluster_of(*node) == before) {
        return node->name() + " is in the old cluster";
      }
    }
    return {};
  });
  return true;
}

// Nothing is promised any more of a repository that is gone with all its replicas.
void SimulationRun::Forgive(const cluster::RecoveryPlan& plan) {
  rules_.clear();
  rules_in_feed_.clear();
  for (const auto& repository : place_.repositories()) {
    const auto group = std::ranges::find(plan.groups, repository->partition.load(),
                                         &cluster::RecoveryPlan::Group::partition);
    if (group == plan.groups.end() || !group->complete) {
      repository->Forgive();
    }
    // The creation itself is a change that only the lost nodes may have had.
    const bool unnamed = group == plan.groups.end() || group->repository.empty();
    const bool unknown =
        unnamed && !plan.groups.front().complete && repository->state == State::kThere;
    repository->is_lost = group != plan.groups.end() && group->from == NodeId{};
    if (unknown || repository->is_lost) {
      Tell(repository->name + " is lost");
      repository->state = State::kDeleting;
    }
  }
}

void SimulationRun::DeleteLostAsAdvised(const std::string& advice, NodeLife& through) {
  for (const auto& repository : place_.repositories()) {
    const auto name = repository->is_lost ? through.node().catalog().FindName(repository->partition)
                                          : std::nullopt;
    if (name && advice.contains("repo delete " + *name + " --force")) {
      auto [done, answer] = cluster::World::Promise<Status>();
      through.node().repositories().Delete(*name, std::move(done),
                                           cluster::WithoutMajority::kDelete);
      const Status deleted = answer.get();
      Tell(fmt::format("{} is deleted by force: {}", *name,
                       deleted ? "ok" : deleted.error().ToString()));
    }
  }
}

// A node comes back with an old disk, and meets only one that has not heard more. The third has writes that these
// two lack, perhaps in a term that they use again.
void SimulationRun::SplitHistory() {
  SimulatedNode* const old = AnyNodeAtRest();
  if (old == nullptr || size() != 3) {
    return;
  }
  SimulatedNode& unaware = AnyOther(*old);
  const RunState::Nodes nodes = place_.nodes();
  SimulatedNode& witness = **std::ranges::find_if(
      nodes, [&](const auto& node) { return node.get() != old && node.get() != &unaware; });
  const auto serve = [this] {
    ExpectReaders();
    Work(milliseconds(200));
    Work(milliseconds(200));
  };
  Tell(fmt::format("all are stopped, the disk of {} is copied, and {} stays away", old->name(),
                   unaware.name()));
  for (const auto& node : nodes) {
    node->Stop();
    log_.ExpectDamage(node->name());
  }
  old->CopyDisk();
  Start(witness);
  Start(*old);
  serve();
  if (place_.failure()) {
    return;
  }
  Tell(fmt::format("{} stays away, the disk of {} is restored, and {} starts", witness.name(),
                   old->name(), unaware.name()));
  witness.CutPower(prng_);
  old->CutPower(prng_);
  old->RestoreDisk();
  rules_.clear();
  rules_in_feed_.clear();
  may_harm_ = false;
  place_.disks_meant = 0;
  for (const auto& repository : place_.repositories()) {
    repository->Forgive();
  }
  Start(unaware);
  Start(*old);
  serve();
  place_.quiet = true;
  histories_meet_ = true;
  log_.SetTwoHistories(true);
  Repair();
  Pause(milliseconds(2500));
  Tend();
  histories_meet_ = false;
  Pause(milliseconds(5000));
  // What the nodes cannot repair needs an administrator.
  SimulatedNode* fenced = nullptr;
  for (const auto& node : nodes) {
    const std::shared_ptr<NodeLife> life = node->life();
    if (life == nullptr) {
      Wipe(*node);
    } else if (life->node().meta().status().fenced) {
      fenced = node.get();
    }
  }
  if (!Recover({}) && fenced != nullptr) {
    Wipe(*fenced);
    Recover({});
  }
  log_.SetTwoHistories(false);
  Calm();
  CheckEnd();
  Eventually([this] { return FinishRecoveries(place_); });
  Eventually([this] { return FindKept(place_); });
  place_.quiet = false;
}

}  // namespace quorate::sim
