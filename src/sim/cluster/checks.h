// What a simulation run expects of its cluster. Each function returns what is amiss, or nothing; the simulation run asks again
// for a while before it fails. All nodes run, unless a function says otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "sim/cluster/client.h"
#include "sim/cluster/log.h"

namespace quorate::sim {

// The number that the first node knows, which must run.
std::size_t ReplicasOf(const RunState& place);

// Each group has all its members, and each member knows that.
std::string FindUnrest(const RunState& place, const RunLog& log);
// Each node is ready, and has caught up since its start.
std::string FindNotCaughtUp(const RunState& place);
// All groups sleep, and their replicas have applied the same. Opens nothing.
std::string FindAwakeOrBehind(const RunState& place);
// All replicas have the same, and what was acknowledged.
std::string FindDifference(RunState& place, SimulatedRepository& repository);
// Some node can read it. Not every node has a replica, or has to run.
std::string FindNoReader(RunState& place, SimulatedRepository& repository);
// An administrator discards the former replicas that nodes keep, and then none is left.
std::string FindKept(RunState& place);
// No node finds a deleted repository.
std::string FindRemains(RunState& place, const SimulatedRepository& repository);
// A creation, a fork or a deletion had no answer. All nodes find the repository, or none does.
std::string FindUndecided(RunState& place, const SimulatedRepository& repository);

// If the nodes that run of `connected` have a majority of the repository's group and of the catalog, each must
// serve it. `harmed` does not count for a majority.
std::string FindUnserved(RunState& place, const RunLog& log, const RunState::Nodes& connected,
                         const SimulatedNode* harmed, SimulatedRepository& repository);

// What the copies under way have received so far.
std::uint64_t CountBytesOfCopies(RunState& place);

// As the cluster's status has them.
std::vector<NodeId> ListVoters(NodeLife& life, PartitionId partition);

}  // namespace quorate::sim
