#include "cluster/scanner/replica_queue.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace quorate::cluster {

using std::chrono::microseconds;
using std::chrono::nanoseconds;

ReplicaQueue::ReplicaQueue(Deps deps, ReplicaJob job)
    : deps_(std::move(deps)),
      job_(std::move(job)),
      length_(deps_.metrics.GetGauge("quorate_queue_length",
                                     "Replicas that wait for a background job on this node.",
                                     {{"queue", job_.name}})),
      oldest_(deps_.metrics.GetGauge("quorate_queue_oldest_seconds",
                                     "Age of the oldest entry in the queue of a background job.",
                                     {{"queue", job_.name}})),
      failures_(deps_.metrics.GetCounter("quorate_queue_failures_total",
                                         "Attempts of a background job that have failed.",
                                         {{"queue", job_.name}})),
      subscription_(
          deps_.scanner.Subscribe(job_.feed, std::bind_front(&ReplicaQueue::TakeOffer, this))) {
}

// The scanner's reading may be older than the replica's entry, so only a new reading may end the entry.
void ReplicaQueue::TakeOffer(const ScannedReplica& replica) {
  MutexLock lock(mutex_);
  const bool is_queued = entries_.contains(replica.partition);
  const std::uint64_t read_at = serial_;
  lock.Unlock();
  Consider(is_queued ? deps_.scanner.Read(replica.partition) : replica, read_at);
}

void ReplicaQueue::Add(PartitionId partition) {
  const MutexLock lock(mutex_);
  Put(partition, {}, /*is_added=*/true);
}

Delay ReplicaQueue::Review(PartitionId partition) {
  const std::uint64_t read_at = serial();
  return Consider(deps_.scanner.Read(partition), read_at);
}

// Another thread may have read the replica later, and found it due.
Delay ReplicaQueue::Consider(const ScannedReplica& replica, std::uint64_t read_at) {
  const Delay delay = replica.is_here() ? job_.find_due(replica) : std::nullopt;
  const MutexLock lock(mutex_);
  if (!replica.is_here()) {
    opened_at_.erase(replica.partition);
  }
  const auto entry = entries_.find(replica.partition);
  if (delay) {
    Put(replica.partition, *delay, /*is_added=*/false);
  } else if (entry != entries_.end() && entry->second.serial <= read_at &&
             !(entry->second.is_added && replica.is_here())) {
    entries_.erase(entry);
  }
  return delay;
}

void ReplicaQueue::Put(PartitionId partition, microseconds delay, bool is_added) {
  if (entries_.size() >= kEntriesMax && !entries_.contains(partition)) {
    has_dropped_ = true;
    return;
  }
  deps_.rest.Disturb();
  Entry& entry = entries_.try_emplace(partition, Entry{deps_.clock.Monotonic()}).first->second;
  entry.delay = delay;
  entry.is_added = entry.is_added || is_added;
  entry.serial = ++serial_;
}

Status ReplicaQueue::Run(const std::stop_token& stop) {
  RescanIfDropped();
  deps_.scanner.Continue(subscription_);
  deps_.rest.DisturbIf(size() > 0 || deps_.scanner.IsInPass(subscription_));
  return ProcessFirst(job_.per_run, stop);
}

void ReplicaQueue::Drain() {
  for (bool is_complete = false; !is_complete;) {
    is_complete = deps_.scanner.CatchUp(subscription_);
    static_cast<void>(ProcessFirst(kAll, {}));  // The metrics count the failures.
    is_complete = !RescanIfDropped() && is_complete;
  }
}

bool ReplicaQueue::RescanIfDropped() {
  const MutexLock lock(mutex_);
  const bool rescans = entries_.size() <= kEntriesMax / 2 && std::exchange(has_dropped_, false);
  if (rescans) {
    RequestPass();
  }
  return rescans;
}

// Returns the entries whose pause has ended by `at`, in the order of their turns.
std::vector<PartitionId> ReplicaQueue::ListFirst(std::size_t count, nanoseconds at) const {
  std::vector<std::tuple<bool, microseconds, nanoseconds, PartitionId>> order;
  MutexLock lock(mutex_);
  for (const auto& [partition, entry] : entries_) {
    if (entry.not_before <= at) {
      order.emplace_back(!entry.is_added, -entry.delay, entry.since, partition);
    }
  }
  lock.Unlock();
  std::vector<PartitionId> first(std::min(count, order.size()));
  std::ranges::partial_sort(order, order.begin() + std::ssize(first));
  for (std::size_t i = 0; i < first.size(); ++i) {
    first[i] = std::get<PartitionId>(order[i]);
  }
  return first;
}

Status ReplicaQueue::ProcessFirst(std::size_t count, const std::stop_token& stop) {
  FreeSlots();
  PauseUnopened();
  const std::vector<PartitionId> first = ListFirst(count, deps_.clock.Monotonic());
  const int slots = first.empty() ? 0 : job_.count_slots();
  Status failure = Ok();
  for (const PartitionId partition : first) {
    if (const MutexLock lock(mutex_); std::ssize(opened_at_) >= slots || stop.stop_requested()) {
      break;
    }
    if (Status done = Process(partition, stop); !done) {
      failures_.Add();
      failure = std::move(done);
    }
  }
  UpdateMetrics();
  return failure;
}

Status ReplicaQueue::Process(PartitionId partition, const std::stop_token& stop) {
  Review(partition);
  MutexLock lock(mutex_);
  auto entry = entries_.find(partition);
  if (entry == entries_.end()) {
    return Ok();
  }
  const std::uint64_t begun = serial_;
  entry->second.not_before = deps_.clock.Monotonic() + job_.retry_after;  // The job may throw.
  lock.Unlock();
  Status done =
      job_.process(partition, [&] { return stop.stop_requested() || deps_.is_deleted(partition); });
  const bool is_deleted = deps_.is_deleted(partition);
  lock.Lock();
  entry = entries_.find(partition);
  if (entry == entries_.end()) {
    return Ok();
  }
  if (!is_deleted && (!done || job_.stays_queued)) {
    entry->second.not_before = deps_.clock.Monotonic() + job_.retry_after;
    return done;
  }
  if (!is_deleted && entry->second.serial > begun) {
    entry->second.not_before = {};  // The replica was found due again meanwhile.
  } else {
    entries_.erase(entry);
  }
  return Ok();
}

Result<std::shared_ptr<Repository>> ReplicaQueue::Open(PartitionId partition) {
  auto opened = env::Await<Result<std::shared_ptr<Repository>>>(
      [&](auto done) { BeginOpening(partition, std::move(done)); });
  // A replica may queue itself while it opens. The job's work is still to come, so that needs no second turn.
  const MutexLock lock(mutex_);
  if (const auto entry = entries_.find(partition); entry != entries_.end()) {
    entry->second.serial = 0;
  }
  return opened;
}

void ReplicaQueue::Wake(PartitionId partition) {
  BeginOpening(partition, [unopened = unopened_, partition](const auto& opened) {
    if (!opened) {
      unopened->Add(partition);
    }
  });
}

// A failed opening is also a change of the replica, which would otherwise get its next turn at once.
void ReplicaQueue::PauseUnopened() {
  for (const PartitionId partition : unopened_->Take()) {
    if (deps_.is_deleted(partition)) {
      continue;
    }
    failures_.Add();
    const MutexLock lock(mutex_);
    Put(partition, {}, /*is_added=*/false);
    if (const auto entry = entries_.find(partition); entry != entries_.end()) {
      entry->second.not_before = deps_.clock.Monotonic() + job_.retry_after;
    }
  }
}

void ReplicaQueue::BeginOpening(PartitionId partition, FindDone done) {
  if (job_.is_busy) {
    const MutexLock lock(mutex_);
    opened_at_.emplace(partition, deps_.clock.Monotonic());
  }
  deps_.open(partition, std::move(done));
}

void ReplicaQueue::FreeSlots() {
  MutexLock lock(mutex_);
  const std::map<PartitionId, nanoseconds> opened_at = opened_at_;
  for (const auto& [partition, at] : opened_at) {
    lock.Unlock();
    const bool is_busy = job_.is_busy(partition, deps_.clock.Monotonic() - at);
    if (!is_busy && job_.stays_queued) {
      Review(partition);
    }
    lock.Lock();
    if (!is_busy) {
      opened_at_.erase(partition);
    }
  }
}

microseconds ReplicaQueue::FindLongestDelay() {
  for (const PartitionId partition : ListFirst(job_.per_run, nanoseconds::max())) {
    if (const Delay delay = Review(partition)) {
      return *delay;
    }
  }
  // The other entries wait for the next call, and count with the delays that they had last.
  microseconds longest(0);
  const MutexLock lock(mutex_);
  for (const auto& [partition, entry] : entries_) {
    longest = std::max(longest, entry.delay);
  }
  return longest;
}

std::uint64_t ReplicaQueue::serial() const {
  const MutexLock lock(mutex_);
  return serial_;
}

std::size_t ReplicaQueue::size() const {
  const MutexLock lock(mutex_);
  return entries_.size();
}

void ReplicaQueue::UpdateMetrics() {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const MutexLock lock(mutex_);
  nanoseconds oldest = now;
  for (const auto& [partition, entry] : entries_) {
    oldest = std::min(oldest, entry.since);
  }
  length_.Set(static_cast<double>(entries_.size()));
  oldest_.Set(std::chrono::duration<double>(now - oldest).count());
}

}  // namespace quorate::cluster
