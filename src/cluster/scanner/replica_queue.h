// ReplicaQueue runs one kind of background work on the replicas of this node. Its ReplicaJob only
// decides which replicas are due, and processes one replica at a time. The queue gets the replicas
// from the ReplicaScanner, and owns their order, the pace, the pause after a failure, the limit on
// open replicas, and the metrics.
//
// An entry ends when its replica leaves this node, and running work is cancelled then. The queue holds kEntriesMax
// replicas, in memory only. It drops further ones, and finds them again with a pass once it is half empty.
//
// One thread at a time calls Run() or Drain(). The rest is safe from any thread. Calls that read or open a replica block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "cluster/common/repository.h"
#include "cluster/common/rest.h"
#include "cluster/scanner/replica_scanner.h"
#include "env/metrics.h"
#include "env/wait.h"

namespace quorate::cluster {

// The time for which work has been due, or `nullopt` if no work is due. The replica with the
// longest delay is processed first.
using Delay = std::optional<std::chrono::microseconds>;

inline Delay DueIf(bool is_due) {
  return is_due ? Delay(0) : std::nullopt;
}

struct ReplicaJob {
  std::string name;  // The value of the label `queue` in the metrics.
  ReplicaScanner::Feed feed;
  // Returns the delay of a replica. It is called on any thread, and only for replicas that are on
  // this node. The queue calls it again just before `process`.
  std::function<Delay(const ScannedReplica&)> find_due;
  // Runs for one replica at a time, and may block.
  std::function<Status(PartitionId, const env::Cancelled&)> process;
  std::size_t per_run = 1000;  // The maximum number of replicas that one Run() processes.
  std::chrono::nanoseconds retry_after = std::chrono::minutes(1);
  // True if `process` only starts the work. The replica stays queued while it is due, and gets
  // another turn after `retry_after`.
  bool stays_queued = false;
  // A replica that the job has opened through the queue takes one of the slots while `is_busy`
  // returns true. Work waits for a free slot.
  std::function<bool(PartitionId, std::chrono::nanoseconds open_for)> is_busy{};
  std::function<int()> count_slots = [] { return 1; };
};

class ReplicaQueue {
 public:
  static constexpr std::size_t kEntriesMax = 1 << 16;

  // The references outlive the queue.
  struct Deps {
    const env::Clock& clock;
    env::Metrics& metrics;
    Rest& rest;  // The node stays awake while the queue has entries or a pass.
    ReplicaScanner& scanner;
    std::function<bool(PartitionId)> is_deleted;
    std::function<void(PartitionId, FindDone)> open;  // Calls Repositories::Open().
  };
  ReplicaQueue(Deps deps, ReplicaJob job);

  // RequestPass() and RepeatPass() ask the scanner for a pass.
  void RequestPass() { deps_.scanner.RequestPass(subscription_); }
  void RepeatPass(std::chrono::nanoseconds every) {
    deps_.scanner.RepeatPass(subscription_, every);
  }
  // Queues a replica ahead of the others, whatever `find_due` returns.
  void Add(PartitionId partition);
  // Reads a replica now, and queues it only if it is due.
  Delay Review(PartitionId partition);

  // Lets the scanner continue, and processes the next replicas. A periodic task calls it. Returns the last failure.
  Status Run(const std::stop_token& stop = {});
  // Ignores the pace, and returns when each change and each replica of a requested pass has had its turn.
  void Drain();

  // The job opens replicas with Open() or Wake(). Wake() does not wait. If its opening fails, the
  // replica is queued again, and pauses as after any other failure.
  Result<std::shared_ptr<Repository>> Open(PartitionId partition);
  void Wake(PartitionId partition);

  std::size_t size() const;
  // Returns the longest delay, or 0 if no work is due. It first reviews the first entries, because
  // their work may be done.
  std::chrono::microseconds FindLongestDelay();

 private:
  struct Entry {
    std::chrono::nanoseconds since;
    std::chrono::nanoseconds not_before{0};
    std::chrono::microseconds delay{0};
    bool is_added = false;     // True if Add() has queued the replica.
    std::uint64_t serial = 0;  // The value of serial_ when the replica was last found due.
  };
  static constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();

  std::uint64_t serial() const;
  void TakeOffer(const ScannedReplica& replica);
  Delay Consider(const ScannedReplica& replica, std::uint64_t read_at);
  void Put(PartitionId partition, std::chrono::microseconds delay, bool is_added)
      QUORATE_REQUIRES(mutex_);
  std::vector<PartitionId> ListFirst(std::size_t count, std::chrono::nanoseconds at) const;
  Status ProcessFirst(std::size_t count, const std::stop_token& stop);
  Status Process(PartitionId partition, const std::stop_token& stop);
  void BeginOpening(PartitionId partition, FindDone done);
  void PauseUnopened();
  bool RescanIfDropped();
  void FreeSlots();
  void UpdateMetrics();

  const Deps deps_;
  const ReplicaJob job_;
  env::Gauge& length_;
  env::Gauge& oldest_;
  env::Counter& failures_;
  // The replicas that Wake() has failed to open. An opening may end after the queue is destroyed.
  const std::shared_ptr<ChangedReplicas> unopened_ = std::make_shared<ChangedReplicas>();

  mutable Mutex mutex_;  // The mutex is never held while the job is called.
  std::map<PartitionId, Entry> entries_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::chrono::nanoseconds> opened_at_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t serial_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool has_dropped_ QUORATE_GUARDED_BY(mutex_) = false;
  // This must be the last member, because offers may begin as soon as it is initialized.
  const ReplicaScanner::Subscription subscription_;
};

}  // namespace quorate::cluster
