// PeriodicTasks runs a node's background work. Each task has a name and a period, and counts its
// runs, its failures and its time.
//
// The tasks of one object run one after the other, so a task that waits for other nodes belongs to
// another object than one that must be on time. The pause after a run is between a half and one and a half
// periods, so runs never pile up. It ends at a multiple of the period, so all tasks of a node are due
// together. A task that fails or throws runs again after that pause.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/rest.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"

namespace quorate::cluster {

class PeriodicTasks {
 public:
  // All dependencies outlive the PeriodicTasks.
  struct Deps {
    env::StrandPool& pool;
    env::Timers& timers;
    const env::Clock& clock;
    env::Logger& logger;
    env::Metrics& metrics;
    std::shared_ptr<Rest> rest;
  };
  struct Schedule {
    std::chrono::nanoseconds period;
    std::chrono::nanoseconds first = period;  // The time from Start() to the first run.
    // The period while the node rests, if it is longer. A disturbance ends that pause.
    std::chrono::nanoseconds at_rest = period;

    friend bool operator==(const Schedule&, const Schedule&) = default;
  };

  explicit PeriodicTasks(const Deps& deps) : deps_(deps), strand_(deps.pool.NewStrand()) {}

  PeriodicTasks(const PeriodicTasks&) = delete;
  PeriodicTasks& operator=(const PeriodicTasks&) = delete;

  // Adds a task. Call it before Start(). `run` returns a Status, or void if it only looks or asks.
  // It logs its own failures. Tasks with one schedule run in the order in which they were added.
  template <class Run>
  void Add(std::string_view name, Schedule schedule, Run run) {
    if constexpr (std::is_void_v<std::invoke_result_t<Run&>>) {
      AddTask(std::string(name), schedule, [run = std::move(run)] { return run(), Ok(); });
    } else {
      AddTask(std::string(name), schedule, std::move(run));
    }
  }
  void Start();

  // Runs all tasks once more, as soon as the running one has ended. Safe from any thread after
  // Start().
  void RunNow();
  // Runs `work` between two tasks, unless the tasks are cancelled. Safe from any thread.
  void Post(env::Task work);

  Rest& rest() const { return *deps_.rest; }
  // Lets the named task not run again. Only a task of this object may call it.
  void End(std::string_view name);

  // Prevents any further task from beginning. Safe from any thread.
  void Cancel() { cancelled_ = true; }
  // Cancels the tasks, and waits for the running one. Blocks, and must not run on a thread of the
  // pool. It must precede the destructor if Start() or Post() was called.
  void Stop();

 private:
  struct Task {
    std::string name;
    std::function<Status()> run;
    env::Counter& runs;
    env::Counter& failures;
    env::Counter& microseconds;
    bool ended = false;
  };
  struct Round {
    Schedule schedule;
    std::vector<Task> tasks{};
    // mutex_ guards these two members.
    std::unique_ptr<env::Timer> timer{};
    bool sleeps = false;  // True during a pause that is longer because the node rests.
  };

  void AddTask(std::string name, Schedule schedule, std::function<Status()> run);
  std::chrono::nanoseconds TimeToBeat(std::chrono::nanoseconds period,
                                      std::chrono::nanoseconds at_least) const;
  void Arm(Round& round, std::chrono::nanoseconds delay) QUORATE_REQUIRES(mutex_);
  void Pause(Round& round);
  void Wake();
  void RunTasks(const Round& round);

  const Deps deps_;
  const std::unique_ptr<env::Strand> strand_;
  std::list<Round> rounds_;
  Mutex mutex_;
  std::atomic<bool> cancelled_{false};
};

}  // namespace quorate::cluster
