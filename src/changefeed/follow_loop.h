// FollowLoop passes the changes of the repositories that this node leads to a follower, such as the webhooks.
//
//   every second   for each repository that this node leads: is there a change that a follower has not seen?
//   a task         the follower deals with what is new
//
// A repository may be closed before a round has seen its last change. The node reports each closing, the follower reads the
// stored state, and the task opens the repository only if changes wait there. So the entry that a group appends when it
// wakes causes no further waking.
//
// A follower that fails is asked again when it wants, and keeps no other waiting. After an error or an exception the loop
// logs the repository, and tries it again five seconds later.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "changefeed/receiver_queues.h"
#include "cluster/common/periodic_tasks.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::changefeed {

struct FollowProgress {
  Lsn seen{};                  // Everything up to here is dealt with.
  std::int64_t next_unix = 0;  // Not before.
  Lsn paused_at{};             // If it is set, the pause ends when the newest entry is another one.
  Contact contact = Contact::kNone;
};

class Follower {
 public:
  virtual ~Follower() = default;

  // At the beginning of each round; may block. Returns whether it follows any repository.
  virtual bool Prepare() = 0;
  // Under which names it follows a repository, each on its own. Directly after Prepare().
  virtual std::vector<std::string> NamesFor(const std::string& repository) const = 0;
  // The names that NamesFor() returns again after a pause. The loop looks for their changes in closed repositories too.
  // Directly after Prepare().
  virtual std::set<std::string> ListResumed() const { return {}; }
  // Tasks for one receiver share its limit (receiver_queues.h). `name` is from NamesFor(), and it is called like that.
  virtual std::string ReceiverOf(const std::string& name) const { return name; }
  // Blocks. Any thread, also during the calls above, but one at a time for a repository and a name.
  virtual Result<FollowProgress> Follow(const std::string& repository, const std::string& name) = 0;
  // When Follow() has work in a closed repository, in seconds since 1970. Nothing: it has none. Called like Follow().
  virtual Result<std::optional<std::int64_t>> FindDue(const cluster::StoredRepository& repository,
                                                      const std::string& name) = 0;
  // Whether FindDue() only reads the repository, so that any replica may ask. Otherwise each start opens the repository.
  virtual bool StoresProgressInRepository() const { return false; }
};

class FollowLoop {
 public:
  // All outlive it.
  struct Deps {
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    cluster::PeriodicTasks::Deps tasks;  // Its pool may block.
    std::string_view name;               // The name of the task in the metrics.
  };
  // The rounds need a thread too, so the pool should have one more than `limits.total`.
  FollowLoop(Follower& follower, const Deps& deps, const TaskLimits& limits = {});
  ~FollowLoop();

  FollowLoop(const FollowLoop&) = delete;
  FollowLoop& operator=(const FollowLoop&) = delete;

  void Start();
  // Waits for tasks under way, which see stopping(). Blocks. The destructor calls it.
  void Stop();
  const std::atomic<bool>& stopping() const { return stopping_; }

 private:
  using Work =
      std::pair<PartitionId,
                std::string>;  // A repository, whatever its name, and a name of the follower.
  struct Progress {
    bool running = false;     // Or it waits for a thread.
    bool unfinished = false;  // Changes may wait.
    bool closed = false;      // The repository was closed after the last task began.
    bool must_open = false;   // Its log may have changes that the stored state lacks.
    FollowProgress at;
    std::chrono::microseconds noted{};  // When the task returned `at`.
    std::string failure;                // What was logged last, until a task succeeds.
  };

  void Poll();
  bool HasWorkSoon();
  Status BeginRound();
  std::vector<std::string> NamesFor(PartitionId partition) const;
  void FindAll(const std::function<bool(const std::string& name)>& wanted);
  void OpenSome();
  void NoteClosed();
  std::set<Work> BeginLed();
  void BeginOthers(const std::set<Work>& led);
  bool IsPauseOver(const Progress& progress) const;
  bool IsDue(const Progress& progress, bool changed) const;
  void Begin(const Work& work, Progress& progress, bool led) QUORATE_REQUIRES(mutex_);
  void StartWaiting() QUORATE_REQUIRES(mutex_);
  void Finish(const Work& work, const Result<FollowProgress>& done, bool must_open)
      QUORATE_REQUIRES(mutex_);
  Result<FollowProgress> Follow(const Work& work);
  Result<FollowProgress> FollowClosed(const Work& work);
  Result<FollowProgress> FollowAfterStart(const Work& work);
  Result<FollowProgress> OpenAndFollow(const Work& work);
  std::int64_t Now() const { return deps_.metadata.wall_clock.NowSeconds(); }

  Follower& follower_;
  const Deps deps_;
  cluster::PeriodicTasks rounds_;
  std::atomic<bool> stopping_{false};
  std::atomic<int> tasks_{0};

  // Only the rounds use these members.
  bool follows_ = false;           // What Prepare() returned.
  std::set<PartitionId> to_open_;  // What FindAll() has found.
  std::uint64_t closed_cursor_ = 0;

  Mutex mutex_;
  ReceiverQueues queues_ QUORATE_GUARDED_BY(mutex_);  // At most one task for each Work.
  std::map<Work, Progress> progress_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::changefeed
