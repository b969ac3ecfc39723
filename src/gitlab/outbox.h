// Outbox makes sure that GitLab hears of every committed write at least once, through /post_receive.
//
//   1. The transaction of the write stores a key.
//   2. The node that has received the write tells GitLab, and removes the key a moment later.
//   3. The leader delivers each key whose node is dead, or no longer works on it.
//
// After a crash between 2's two halves GitLab hears of the write twice. The custom hook `post-receive` runs between them,
// on the node that has told GitLab.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "changefeed/follow_loop.h"
#include "gitlab/options.h"
#include "gitlab/rails.h"
#include "service/services.h"
#include "txn/transaction.h"

namespace quorate::gitlab {

// Safe from any thread.
class Outbox final : private changefeed::Follower {
 public:
  static constexpr int kThreads = 6;

  // All outlive it. The pool has kThreads threads, and its tasks may block.
  Outbox(const service::ServiceDeps& deps, const GitLabOptions& options, Rails& rails,
         env::StrandPool& pool);

  void Start() { loop_.Start(); }
  // Removes the keys that are due. Blocks. REQUIRES: no write runs, and Rails has stopped.
  void Stop();

  // Step 1. From then on this node works on the write, until Tell() has ended or Abandon() is called.
  Status Stage(txn::Transaction& transaction, const WriteNotice& notice);
  // Step 2, for a write that has moved references. `done` gets GitLab's messages and the output of the hook.
  void Tell(service::RepositoryHandle repository, const std::string& transaction,
            WriteNotice notice, Callback<std::string> done);
  // If the write was committed, the leader sees to it.
  void Abandon(const std::string& transaction);

  // The ids of the transactions on which this node works.
  std::vector<std::string> InProgress() const;
  // For `cluster status`; empty if no write of the repositories led here waits.
  std::string Warning();

 private:
  struct Removal {
    service::RepositoryHandle repository;
    std::vector<std::string> transactions;
  };
  struct Backlog {
    std::size_t writes = 0;
    std::string reason;
    std::chrono::nanoseconds seen{};
  };

  bool Prepare() override;
  bool StoresProgressInRepository() const override { return true; }
  std::vector<std::string> NamesFor(const std::string& repository) const override;
  Result<changefeed::FollowProgress> Follow(const std::string& name,
                                            const std::string& follower) override;
  Result<std::optional<std::int64_t>> FindDue(const cluster::StoredRepository& repository,
                                              const std::string& follower) override;

  void Send(const std::string& repository, WriteNotice notice, bool repeats,
            Callback<Delivery> done);
  void Repeat(const std::string& repository, WriteNotice notice, Callback<Delivery> done);
  std::unique_ptr<env::Timer> TakeRepeat(std::uint64_t number);
  bool WorksOn(NodeId node, const std::string& transaction);
  Result<Delivery> Deliver(cluster::Repository& repository, const std::string& transaction);
  void RemoveSoon(service::RepositoryHandle repository, const std::string& transaction);
  void RemoveDue();
  void Remove(const Removal& removal);
  std::int64_t Now() const { return deps_.node.wall_clock().NowSeconds(); }

  const service::ServiceDeps& deps_;
  const GitLabOptions& options_;
  Rails& rails_;
  env::StrandPool& pool_;
  env::Gauge& waiting_;
  env::Counter& lost_;
  const std::unique_ptr<env::Strand> strand_ = pool_.NewStrand();

  mutable Mutex mutex_;
  ConditionVariable removed_;
  std::set<std::string> in_progress_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, Removal> removals_ QUORATE_GUARDED_BY(mutex_);
  std::unique_ptr<env::Timer> timer_ QUORATE_GUARDED_BY(mutex_);  // Runs while removals_ has any.
  std::map<std::uint64_t, std::unique_ptr<env::Timer>> repeats_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t repeats_begun_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::size_t removing_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Backlog> backlog_ QUORATE_GUARDED_BY(mutex_);  // By repository.

  changefeed::FollowLoop loop_;
};

}  // namespace quorate::gitlab
