// CommitQueue: the writers of one branch on this node, and their commits that the store does not have yet.
//
// One writer at a time has the turn. It builds its commit on tip(), proposes it, and passes the turn on without waiting for
// the outcome. All of this is in memory, and none of it decides anything: each transaction compares the old value.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "service/admission/concurrency_limiter.h"
#include "txn/transaction.h"

namespace quorate::service {

// The outcome of a transaction, for which several writers may wait. Safe from any thread.
class ProposedCommit {
 public:
  using Outcome = Result<txn::CommitOutcome>;

  // Once.
  void Finish(const Outcome& outcome);
  // `done` runs on any thread.
  void Await(Callback<Outcome> done);
  std::optional<Outcome> outcome() const;

 private:
  mutable Mutex mutex_;
  std::optional<Outcome> outcome_ QUORATE_GUARDED_BY(mutex_);
  std::vector<Callback<Outcome>> waiting_ QUORATE_GUARDED_BY(mutex_);
};

// Only the holder of a permit of turn() may call the other functions.
class CommitQueue {
 public:
  using Objects = std::vector<std::pair<git::ObjectId, git::Object>>;

  CommitQueue(const env::Clock& clock, const LimiterMetrics& turns);

  ConcurrencyLimiter& turn() { return turn_; }

  // REQUIRES: `commit` reaches all `objects`, and tip() if there is one.
  void Add(const git::ObjectId& commit, Objects objects, std::shared_ptr<ProposedCommit> proposal);
  // Forgets the commits that are applied. If one has failed, forgets all and returns false.
  bool Trim(Lsn applied);
  void Clear();

  // Of the newest commit; nullopt and null if there is none.
  std::optional<git::ObjectId> tip() const;
  std::shared_ptr<ProposedCommit> newest() const;
  // Null: no commit has brought it.
  const git::Object* Find(const git::ObjectId& id) const;
  // The next writer should wait until the commits are applied.
  bool is_full() const;

 private:
  struct Link {
    git::ObjectId commit;
    Objects objects;
    std::shared_ptr<ProposedCommit> proposal;
  };
  void DropOldest();

  ConcurrencyLimiter turn_;
  std::deque<Link> links_;                                          // Oldest first.
  absl::flat_hash_map<git::ObjectId, const git::Object*> objects_;  // The newest copy of each.
  std::size_t bytes_ = 0;
};

// The queues of a node. Each exists as long as it has writers. Safe from any thread; outlives its places.
class CommitQueues {
 public:
  // An open repository and the full name of a branch.
  using Key = std::pair<const cluster::Repository*, std::string>;

  // Keeps a queue for one writer, which holds the repository.
  class Place {
   public:
    Place(CommitQueues& queues, Key key)
        : queues_(queues), key_(std::move(key)), queue_(queues.Join(key_)) {}
    ~Place() { queues_.Leave(key_); }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    CommitQueue& queue() const { return queue_; }

   private:
    CommitQueues& queues_;
    const Key key_;
    CommitQueue& queue_;
  };

  CommitQueues(const env::Clock& clock, env::Metrics& metrics);

  // `how` is "pipelined", "aside" or "alone".
  void CountAttempt(const std::string& how);

 private:
  struct Entry {
    std::unique_ptr<CommitQueue> queue;
    std::size_t writers = 0;
  };
  CommitQueue& Join(const Key& key);
  void Leave(const Key& key);

  const env::Clock& clock_;
  env::Metrics& metrics_;
  const LimiterMetrics turns_;
  Mutex mutex_;
  std::map<Key, Entry> queues_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::service
