// Finds out whether the data would fit if some nodes left, or if the repositories had more replicas.
//
// It places the missing replicas one after the other, the largest first, and moves no other. The
// function is pure.
#pragma once

#include <cstddef>
#include <vector>

#include "base/ids.h"
#include "cluster/common/descriptions.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/partition/group_survey.h"

namespace quorate::cluster {

// New replicas go to `targets`. Replicas on `leaving` nodes do not count among the `replicas`. The
// fields `unknown_nodes` and `unknown_repositories` of the result are not set.
RoomForecast ForecastRoom(const Groups& groups, const NodeSpaceMap& targets,
                          const std::vector<NodeId>& leaving, std::size_t replicas);

}  // namespace quorate::cluster
