#include "service/write/commit_queue.h"

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorate::service {
namespace {

constexpr std::size_t kPendingCommitsMax = 256;
constexpr std::size_t kPendingBytesMax = 16 << 20;

}  // namespace

void ProposedCommit::Finish(const Outcome& outcome) {
  std::vector<Callback<Outcome>> waiting;
  {
    const MutexLock lock(mutex_);
    outcome_ = outcome;
    waiting.swap(waiting_);
  }
  for (Callback<Outcome>& done : waiting) {
    std::move(done)(outcome);
  }
}

void ProposedCommit::Await(Callback<Outcome> done) {
  {
    const MutexLock lock(mutex_);
    if (!outcome_) {
      waiting_.push_back(std::move(done));
      return;
    }
  }
  std::move(done)(*outcome());
}

std::optional<ProposedCommit::Outcome> ProposedCommit::outcome() const {
  const MutexLock lock(mutex_);
  return outcome_;
}

CommitQueue::CommitQueue(const env::Clock& clock, const LimiterMetrics& turns)
    : turn_({.capacity = 1,
             .waiting_max = 1024,
             .wait_max = std::chrono::minutes(2),
             .what = "writes to this branch",
             .is_lock = true},
            clock, turns) {
}

void CommitQueue::Add(const git::ObjectId& commit, Objects objects,
                      std::shared_ptr<ProposedCommit> proposal) {
  links_.push_back({commit, std::move(objects), std::move(proposal)});
  for (const auto& [id, object] : links_.back().objects) {
    objects_[id] = &object;
    bytes_ += object.content.size();
  }
}

bool CommitQueue::Trim(Lsn applied) {
  for (const Link& link : links_) {
    if (const auto outcome = link.proposal->outcome(); outcome && !*outcome) {
      Clear();
      return false;
    }
  }
  while (!links_.empty()) {
    const auto outcome = links_.front().proposal->outcome();
    if (!outcome || !*outcome || (*outcome)->lsn > applied) {
      break;
    }
    DropOldest();
  }
  return true;
}

void CommitQueue::DropOldest() {
  for (const auto& [id, object] : links_.front().objects) {
    bytes_ -= object.content.size();
    if (Find(id) == &object) {
      objects_.erase(id);
    }
  }
  links_.pop_front();
}

void CommitQueue::Clear() {
  objects_.clear();
  links_.clear();
  bytes_ = 0;
}

std::optional<git::ObjectId> CommitQueue::tip() const {
  return links_.empty() ? std::nullopt : std::optional(links_.back().commit);
}

std::shared_ptr<ProposedCommit> CommitQueue::newest() const {
  return links_.empty() ? nullptr : links_.back().proposal;
}

const git::Object* CommitQueue::Find(const git::ObjectId& id) const {
  const auto found = objects_.find(id);
  return found == objects_.end() ? nullptr : found->second;
}

bool CommitQueue::is_full() const {
  return links_.size() >= kPendingCommitsMax || bytes_ >= kPendingBytesMax;
}

CommitQueues::CommitQueues(const env::Clock& clock, env::Metrics& metrics)
    : clock_(clock),
      metrics_(metrics),
      turns_(metrics, "branch_turn",
             &metrics.GetGauge(
                 "quorate_branch_writes_active",
                 "Branches for which a commit or a merge of the JSON API is being built.", {})) {
}

CommitQueue& CommitQueues::Join(const Key& key) {
  const MutexLock lock(mutex_);
  Entry& entry = queues_[key];
  if (entry.writers++ == 0) {
    entry.queue = std::make_unique<CommitQueue>(clock_, turns_);
  }
  return *entry.queue;
}

void CommitQueues::Leave(const Key& key) {
  const MutexLock lock(mutex_);
  if (const auto entry = queues_.find(key); --entry->second.writers == 0) {
    queues_.erase(entry);
  }
}

void CommitQueues::CountAttempt(const std::string& how) {
  metrics_
      .GetCounter("quorate_branch_write_attempts_total",
                  "Attempts to put a commit or a merge of the JSON API on a branch.",
                  {{"how", how}})
      .Add();
}

}  // namespace quorate::service
