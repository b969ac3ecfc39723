// ConsumerGauges shows operators how far the consumers of a partition are behind.
//
// Safe from any thread. Update() blocks on the disk. A partition without consumers costs one look-up.
#pragma once

#include <map>
#include <string>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/metrics.h"
#include "txn/snapshot.h"

namespace quorate::txn::internal {

class ConsumerGauges {
 public:
  // `metrics` outlives it.
  ConsumerGauges(PartitionId partition, env::Metrics& metrics);
  ~ConsumerGauges();

  ConsumerGauges(const ConsumerGauges&) = delete;
  ConsumerGauges& operator=(const ConsumerGauges&) = delete;

  // Shows the consumers of `snapshot`. kCorruption: a record cannot be read.
  Status Update(const Snapshot& snapshot);
  // Removes the gauges from `metrics` for good. The next replica of the partition uses the same labels, and may open
  // before this object is destroyed.
  void Close();

 private:
  void Show(const std::map<std::string, std::uint64_t>& lags) QUORATE_REQUIRES(mutex_);

  const PartitionId partition_;
  env::Metrics& metrics_;
  Mutex mutex_;
  bool closed_ QUORATE_GUARDED_BY(mutex_) = false;
  std::map<std::string, env::Gauge*> gauges_ QUORATE_GUARDED_BY(mutex_);  // By the consumer's name.
};

}  // namespace quorate::txn::internal
