// These functions derive all members of GET /api/v1/cluster that report faults from the cluster's conditions.
#pragma once

#include <nlohmann/json.hpp>

#include "cluster/common/condition.h"
#include "cluster/common/descriptions.h"

namespace quorate::health {

using Json = nlohmann::ordered_json;

// Adds `conditions` and `advice` to the status, and `problems` and `troubles` to each of its nodes.
void AddConditions(const cluster::ClusterDescription& cluster,
                   const cluster::Conditions& conditions, Json& status);
// Returns the member `health`.
Json DescribeVerdict(const cluster::ClusterDescription& cluster,
                     const cluster::Conditions& conditions);

}  // namespace quorate::health
