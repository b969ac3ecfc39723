#include "sim/cluster/checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "cluster/cluster_admin.h"
#include "cluster/meta/catalog.h"

namespace quorate::sim {
namespace {

// By every replica on these nodes, because some may have missed changes of the members.
bool HasMajority(const RunLog& log, const RunState::Nodes& nodes, const SimulatedNode* harmed,
                 PartitionId partition) {
  std::vector<std::vector<NodeId>> views;
  std::set<NodeId> intact;
  for (const auto& node : nodes) {
    const auto partitions = node->life()->node().admin().DescribePartitions();
    if (!partitions || log.IsChanging(node->name(), partition.value)) {
      return false;
    }
    const auto one = std::ranges::find(*partitions, partition, &cluster::PartitionDescription::id);
    if (one == partitions->end() || one->voters.empty()) {
      continue;
    }
    views.push_back(one->voters);
    if (node.get() != harmed && std::ranges::count(one->voters, node->id()) > 0) {
      intact.insert(node->id());
    }
  }
  return !views.empty() && std::ranges::all_of(views, [&intact](const std::vector<NodeId>& voters) {
    return 2 * std::ranges::count_if(voters,
                                     [&intact](NodeId node) { return intact.contains(node); }) >
           std::ssize(voters);
  });
}

}  // namespace

std::size_t ReplicasOf(const RunState& place) {
  return place.nodes().front()->life()->node().membership().replicas();
}

std::string FindUnrest(const RunState& place, const RunLog& log) {
  const std::size_t size = place.nodes().size();
  const std::size_t odd = size - (size % 2 == 0 ? 1 : 0);
  const std::size_t wanted = ReplicasOf(place);
  std::set<NodeId> ids;
  for (const auto& node : place.nodes()) {
    ids.insert(node->id());
  }
  std::map<PartitionId, std::set<NodeId>> members;
  std::map<PartitionId, std::set<NodeId>> informed;
  for (const auto& node : place.nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    // A node that has always been alone lists nobody.
    if (std::max<std::size_t>(life->node().membership().DescribeNodes().size(), 1) !=
        size + place.read_replicas().size()) {
      return fmt::format("{} knows {} nodes", node->name(),
                         life->node().membership().DescribeNodes().size());
    }
    if (life->node().membership().replicas() != wanted) {
      return node->name() + " knows another number of replicas";
    }
    const auto partitions = life->node().admin().DescribePartitions();
    if (!partitions) {
      return node->name() + ": " + partitions.error().ToString();
    }
    for (cluster::PartitionDescription one : *partitions) {
      // A lost node keeps its vote if nobody can take it, and the others are an even number.
      const bool has_lost =
          std::erase_if(one.voters, [&ids](NodeId id) { return !ids.contains(id); }) > 0;
      const std::size_t voters = std::min(
          has_lost ? size : odd, one.id == kMetaPartition ? cluster::kReplicasMax : wanted);
      if (std::ranges::count(one.voters, life->node().id()) == 0) {
        if (one.voters.empty() || std::ranges::count(one.learners, life->node().id()) > 0) {
          continue;
        }
        return fmt::format("{} has a replica of partition {} that is not a member", node->name(),
                           one.id.value);
      }
      // Five votes of the catalog may not fit the zones.
      const bool fits_zones = one.id == kMetaPartition && !life->world().options.zone.empty() &&
                              one.voters.size() == wanted;
      if (one.fenced || (one.voters.size() != voters && !fits_zones) ||
          (has_lost && one.voters.size() % 2 == 1)) {
        return fmt::format("{} has a replica of partition {} with {} voters{}", node->name(),
                           one.id.value, one.voters.size(), one.fenced ? ", fenced" : "");
      }
      if (log.IsChanging(node->name(), one.id.value)) {
        return fmt::format("the members of partition {} are changing", one.id.value);
      }
      members[one.id].insert(one.voters.begin(), one.voters.end());
      informed[one.id].insert(life->node().id());
    }
  }
  for (const auto& [partition, voters] : members) {
    if (informed[partition] != voters) {
      return fmt::format("{} of {} voters of partition {} have a replica",
                         informed[partition].size(), voters.size(), partition.value);
    }
  }
  return {};
}

std::string FindNotCaughtUp(const RunState& place) {
  for (const auto& node : place.nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    if (life == nullptr) {
      return node->name() + " does not run";
    }
    const Status ready = life->node().membership().CheckReady();
    if (const Status both = ready ? life->node().membership().CheckCaughtUp() : ready; !both) {
      return node->name() + ": " + both.error().message();
    }
  }
  return {};
}

std::string FindAwakeOrBehind(const RunState& place) {
  std::map<PartitionId, Lsn> applied;
  for (const auto& node : place.nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    const auto partitions = life->node().admin().DescribePartitions();
    if (!partitions || life->world().metrics.Value("quorate_partitions_open") > 0) {
      return node->name() + " has replicas that do not sleep";
    }
    for (const cluster::PartitionDescription& one : *partitions) {
      if (!one.voters.empty() &&
          applied.try_emplace(one.id, one.applied).first->second != one.applied) {
        return fmt::format("the replicas of partition {} sleep with different entries",
                           one.id.value);
      }
    }
  }
  return {};
}

std::string FindDifference(RunState& place, SimulatedRepository& repository) {
  SimulatedClient client(place, 0);
  std::map<std::string, std::string> readers;  // By what they read.
  std::size_t replicas = 0;
  std::string problem;
  for (const auto& node : place.all_nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    const Result<std::string> all = client.ReadAll(*life, repository);
    if (all) {
      readers.emplace(*all, node->name());
      replicas += life->node().membership().is_read_replica() ? 0 : 1;
    } else {
      problem = node->name() + ": " + all.error().ToString();
    }
  }
  if (readers.size() > 1) {
    return fmt::format("{} and {} differ in {}:\n{}and\n{}", readers.begin()->second,
                       readers.rbegin()->second, repository.name, readers.begin()->first,
                       readers.rbegin()->first);
  }
  return replicas < std::min(ReplicasOf(place), place.nodes().size())
             ? fmt::format("{} has {} replicas; {}", repository.name, replicas, problem)
             : std::string();
}

std::string FindNoReader(RunState& place, SimulatedRepository& repository) {
  SimulatedClient client(place, 0);
  std::string problem;
  for (const auto& node : place.nodes()) {
    if (node->life() == nullptr) {
      continue;
    }
    const Result<std::string> all = client.ReadAll(*node->life(), repository);
    if (all) {
      return {};
    }
    problem = node->name() + ": " + all.error().ToString();
  }
  return repository.name + " cannot be read: " + problem;
}

std::string FindKept(RunState& place) {
  for (const auto& node : place.nodes()) {
    const Result<std::size_t> discarded = node->life()->node().admin().DiscardKept(node->id());
    if (!discarded || *discarded > 0) {
      return node->name() + " keeps former replicas";
    }
  }
  return {};
}

std::string FindRemains(RunState& place, const SimulatedRepository& repository) {
  const bool reused = std::ranges::any_of(place.repositories(), [&repository](const auto& other) {
    return other->reuses_name && other->name == repository.name &&
           other->state != SimulatedRepository::State::kGone;
  });
  for (const auto& node : place.all_nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    const auto found = life->world().Find(repository.name);
    const bool remains = found ? (*found)->partition() == repository.partition
                               : !reused && found.error().code() != Code::kNotFound;
    if (remains) {
      return fmt::format("{} was deleted, and {} says: {}", repository.name, node->name(),
                         found ? "found" : found.error().ToString());
    }
  }
  return {};
}

std::string FindUndecided(RunState& place, const SimulatedRepository& repository) {
  std::map<bool, std::string> nodes;  // By whether they find it.
  for (const auto& node : place.all_nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    const auto found = life->world().Find(repository.name);
    const bool exists = found || cluster::NoLocalReplicaOf(found.error()) != nullptr;
    if (!exists && found.error().code() != Code::kNotFound) {
      return fmt::format("{} is neither there nor gone, and {} says: {}", repository.name,
                         node->name(), found.error().ToString());
    }
    nodes.emplace(exists, node->name());
  }
  return nodes.size() > 1 ? fmt::format("{} finds {}, and {} does not", nodes[true],
                                        repository.name, nodes[false])
                          : std::string();
}

std::string FindUnserved(RunState& place, const RunLog& log, const RunState::Nodes& connected,
                         const SimulatedNode* harmed, SimulatedRepository& repository) {
  RunState::Nodes running = connected;
  std::erase_if(running, [](const auto& node) { return node->life() == nullptr; });
  const auto must_serve = [&] {
    return repository.state == SimulatedRepository::State::kThere &&
           HasMajority(log, running, harmed, kMetaPartition) &&
           HasMajority(log, running, harmed, repository.partition);
  };
  SimulatedClient client(place, 0);
  for (const auto& node : must_serve() ? running : RunState::Nodes()) {
    if (const Status read = client.Read(*node->life(), repository); !read) {
      return fmt::format("{} has a majority, and {} does not serve it: {}", repository.name,
                         node->name(), read.error().ToString());
    }
  }
  return {};
}

std::uint64_t CountBytesOfCopies(RunState& place) {
  std::uint64_t bytes = 0;
  for (const auto& node : place.all_nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    const auto cluster =
        life ? life->node().admin().DescribeCluster() : Error(Code::kUnavailable, "");
    if (cluster) {
      for (const cluster::TransferDescription& transfer : cluster->transfers) {
        bytes += transfer.bytes_done;
      }
    }
  }
  return bytes;
}

std::vector<NodeId> ListVoters(NodeLife& life, PartitionId partition) {
  const auto cluster = life.node().admin().DescribeCluster();
  if (!cluster) {
    return {};
  }
  const auto group =
      std::ranges::find(cluster->partitions, partition, &cluster::PartitionDescription::id);
  return group == cluster->partitions.end() ? std::vector<NodeId>() : group->voters;
}

}  // namespace quorate::sim
