// UnknownFields tells the operator which parts of GitLab's requests this node has ignored since its start.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "env/logger.h"
#include "env/metrics.h"

namespace quorate::gitlab {

// Safe from any thread.
class UnknownFields {
 public:
  // Further fields of that RPC are counted together.
  static constexpr std::size_t kNamedPerRpcMax = 16;

  // Both outlive it.
  UnknownFields(env::Logger& logger, env::Metrics& metrics) : logger_(logger), metrics_(metrics) {}

  // Counts the unknown fields and enum values of one message, and warns of each once. `rpc` is the name of a served Rpc.
  void Examine(std::string_view rpc, std::string_view request);
  // One sentence for each RPC that had any.
  std::vector<std::string> Describe() const;

 private:
  env::Logger& logger_;
  env::Metrics& metrics_;

  mutable Mutex mutex_;
  // By RPC and field.
  std::map<std::string, std::map<std::string, std::uint64_t>> counts_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::gitlab
