// Turns the description of a cluster into advice for its operator. Pure.
#pragma once

#include <string>
#include <vector>

#include "cluster/common/descriptions.h"

namespace quorate::cluster {

// What a person must do now, one sentence each, the most urgent first.
std::vector<std::string> Advise(const ClusterDescription& cluster);

}  // namespace quorate::cluster
