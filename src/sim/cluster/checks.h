// What a story expects of its cluster. Each function returns what is amiss, or nothing; the story asks again
// for a while before it fails. All nodes run, unless a function says otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "sim/cluster/client.h"
#include "sim/cluster/log.h"

namespace quorate::sim {

// Each group has all its members, and each member knows that.
std::string FindUnrest(const StoryPlace& place, const StoryLog& log);
// All groups sleep, and their replicas have applied the same. Opens nothing.
std::string FindAwakeOrBehind(const StoryPlace& place);
// All replicas have the same, and what was acknowledged.
std::string FindDifference(StoryPlace& place, StoryRepository& repository);
// Some node can read it. Not every node has a replica, or has to run.
std::string FindNoReader(StoryPlace& place, StoryRepository& repository);
// An administrator discards the former replicas that nodes keep, and then none is left.
std::string FindKept(StoryPlace& place);
// No node finds a deleted repository.
std::string FindRemains(StoryPlace& place, const StoryRepository& repository);

// If the nodes that run of `connected` have a majority of the repository's group and of the catalog, each must
// serve it. `harmed` does not count for a majority.
std::string FindUnserved(StoryPlace& place, const StoryLog& log, const StoryPlace::Nodes& connected,
                         const StoryNode* harmed, StoryRepository& repository);

// What the copies under way have received so far.
std::uint64_t CountBytesOfCopies(StoryPlace& place);

// As the cluster's status has them.
std::vector<NodeId> ListVoters(NodeLife& life, PartitionId partition);

}  // namespace quorate::sim
