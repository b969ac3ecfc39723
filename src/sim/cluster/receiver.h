// SimulatedReceiver takes the webhooks of a simulation run in place of a web server, and now and then fails.
//
// Safe from any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "hooks/delivery.h"
#include "sim/cluster/run_state.h"

namespace quorate::sim {

class SimulatedReceiver {
 public:
  Result<http_client::Response> Take(NodeLife& from, const hooks::Delivery& delivery);

  // Each committed push has arrived, none before an earlier one, and nothing else. Returns what is amiss, or nothing.
  std::string FindUndelivered(SimulatedRepository& repository) const;

 private:
  mutable std::mutex mutex_;  // Guards what follows.
  std::uint64_t requests_ = 0;
  std::set<std::string> failed_;                               // Ids of deliveries.
  std::map<PartitionId, std::vector<git::ObjectId>> arrived_;  // Without repeats.
};

}  // namespace quorate::sim
