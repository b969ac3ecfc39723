#include "sim/story_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "cluster/meta/catalog.h"

namespace quorate::sim {
namespace {

constexpr std::size_t kVoters = 3;
constexpr std::size_t kMetaVoters = 5;

}  // namespace

std::string FindUnrest(const StoryPlace& place, const StoryLog& log) {
  const std::size_t size = place.nodes.size();
  const std::size_t odd = size - (size % 2 == 0 ? 1 : 0);
  std::map<PartitionId, std::set<NodeId>> members;
  std::map<PartitionId, std::set<NodeId>> informed;
  for (const auto& node : place.nodes) {
    const std::shared_ptr<NodeLife> life = node->life();
    if (life->node().DescribeNodes().size() != size) {
      return fmt::format("{} knows {} nodes", node->name(), life->node().DescribeNodes().size());
    }
    const auto partitions = life->node().DescribePartitions();
    if (!partitions) {
      return node->name() + ": " + partitions.error().ToString();
    }
    for (const cluster::PartitionDescription& one : *partitions) {
      const std::size_t voters = std::min(odd, one.id == kMetaPartition ? kMetaVoters : kVoters);
      if (std::ranges::count(one.voters, life->node().id()) == 0) {
        if (one.voters.empty() || std::ranges::count(one.learners, life->node().id()) > 0) {
          continue;
        }
        return fmt::format("{} has a replica of partition {} that is no member", node->name(),
                           one.id.value);
      }
      // Five votes of the directory may not fit the zones.
      const bool fits_zones = one.id == kMetaPartition && !life->world().options.zone.empty() &&
                              one.voters.size() == kVoters;
      if (one.fenced || (one.voters.size() != voters && !fits_zones)) {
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

std::string FindAwakeOrBehind(const StoryPlace& place) {
  std::map<PartitionId, Lsn> applied;
  for (const auto& node : place.nodes) {
    const std::shared_ptr<NodeLife> life = node->life();
    const auto partitions = life->node().DescribePartitions();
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

std::string FindDifference(StoryPlace& place, StoryRepository& repository) {
  StoryClient client(place, 0);
  std::map<std::string, std::string> readers;  // By what they read.
  std::size_t replicas = 0;
  std::string trouble;
  for (const auto& node : place.nodes) {
    const std::shared_ptr<NodeLife> life = node->life();
    const Result<std::string> all = client.ReadAll(*life, repository);
    if (all) {
      readers.emplace(*all, node->name());
      ++replicas;
    } else {
      trouble = node->name() + ": " + all.error().ToString();
    }
  }
  if (readers.size() > 1) {
    return fmt::format("{} and {} differ in {}:\n{}and\n{}", readers.begin()->second,
                       readers.rbegin()->second, repository.name, readers.begin()->first,
                       readers.rbegin()->first);
  }
  return replicas < kVoters
             ? fmt::format("{} has {} replicas; {}", repository.name, replicas, trouble)
             : std::string();
}

std::string FindNoReader(StoryPlace& place, StoryRepository& repository) {
  StoryClient client(place, 0);
  std::string trouble;
  for (const auto& node : place.nodes) {
    if (node->life() == nullptr) {
      continue;
    }
    const Result<std::string> all = client.ReadAll(*node->life(), repository);
    if (all) {
      return {};
    }
    trouble = node->name() + ": " + all.error().ToString();
  }
  return repository.name + " cannot be read: " + trouble;
}

std::string FindRemains(StoryPlace& place, const StoryRepository& repository) {
  const bool reused = std::ranges::any_of(place.repositories(), [&repository](const auto& other) {
    return other->reuses_name && other->name == repository.name &&
           other->state != StoryRepository::State::kGone;
  });
  for (const auto& node : place.nodes) {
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

}  // namespace quorate::sim
