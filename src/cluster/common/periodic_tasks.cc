#include "cluster/common/periodic_tasks.h"

#include <algorithm>

#include "base/catch_exceptions.h"
#include "cluster/common/paused_tasks.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

// A longer period ends at a multiple of this time.
constexpr std::chrono::nanoseconds kBeatMax = std::chrono::seconds(5);

}  // namespace

void PeriodicTasks::AddTask(std::string name, Schedule schedule, std::function<Status()> run) {
  auto round = std::ranges::find(rounds_, schedule, &Round::schedule);
  if (round == rounds_.end()) {
    round = rounds_.insert(round, Round{.schedule = schedule});
  }
  const auto counter = [&](const char* metric, const char* help) -> env::Counter& {
    return deps_.metrics.GetCounter(metric, help, {{"task", name}});
  };
  env::Counter& runs =
      counter("quorate_task_runs_total", "Runs of a background task that have ended.");
  env::Counter& failures =
      counter("quorate_task_failures_total", "Runs of a background task that failed.");
  env::Counter& microseconds =
      counter("quorate_task_microseconds_total", "Time that a background task has run.");
  round->tasks.push_back({.name = std::move(name),
                          .run = std::move(run),
                          .runs = runs,
                          .failures = failures,
                          .microseconds = microseconds});
}

void PeriodicTasks::Start() {
  deps_.rest->Subscribe(this, [this] { Wake(); });
  Post([this] {
    const MutexLock lock(mutex_);
    for (Round& round : rounds_) {
      Arm(round, round.schedule.first);
    }
  });
}

// Returns the time until the first multiple of `period` that is at least so far away.
std::chrono::nanoseconds PeriodicTasks::TimeToBeat(std::chrono::nanoseconds period,
                                                   std::chrono::nanoseconds at_least) const {
  const std::chrono::nanoseconds beat = std::clamp(period, std::chrono::nanoseconds(1), kBeatMax);
  const std::chrono::nanoseconds earliest =
      deps_.clock.Monotonic() + at_least - deps_.rest->origin();
  return at_least + (beat - earliest % beat) % beat;
}

void PeriodicTasks::Arm(Round& round, std::chrono::nanoseconds delay) {
  round.timer = deps_.timers.After(delay, *strand_, [this, &round] {
    {
      const MutexLock lock(mutex_);
      round.sleeps = false;
    }
    const std::chrono::nanoseconds begun = deps_.clock.Monotonic();
    RunTasks(round);
    // A long run may have reported at its beginning that it has work left.
    deps_.rest->DisturbIf(deps_.clock.Monotonic() - begun >= Rest::kAwakeFor);
    if (!cancelled_ && !std::ranges::all_of(round.tasks, &Task::ended)) {
      Pause(round);
    }
  });
}

void PeriodicTasks::Pause(Round& round) {
  const Schedule& schedule = round.schedule;
  const MutexLock lock(mutex_);  // Wake() must see the result of TryToSleep().
  round.sleeps = schedule.at_rest > schedule.period && deps_.rest->TryToSleep();
  const std::chrono::nanoseconds period = round.sleeps ? schedule.at_rest : schedule.period;
  const std::chrono::nanoseconds at_least =
      period > kBeatMax ? period - kBeatMax / 2 : schedule.period / 2;
  Arm(round, TimeToBeat(period, at_least));
}

// It wakes no thread, because the event that has ended the rest may be urgent.
void PeriodicTasks::Wake() {
  const MutexLock lock(mutex_);
  for (Round& round : rounds_) {
    if (std::exchange(round.sleeps, false)) {
      Arm(round, TimeToBeat(round.schedule.period, {}));
    }
  }
}

void PeriodicTasks::End(std::string_view name) {
  for (Round& round : rounds_) {
    for (Task& task : round.tasks) {
      task.ended = task.ended || task.name == name;
    }
  }
}

void PeriodicTasks::RunTasks(const Round& round) {
  for (const Task& task : round.tasks) {
    if (cancelled_) {
      return;
    }
    if (task.ended || IsTaskPaused(task.name)) {
      continue;
    }
    const std::chrono::nanoseconds begun = deps_.clock.Monotonic();
    bool returned = false;
    const Status done = CatchExceptions([&] {
      Status result = task.run();
      returned = true;
      return result;
    });
    if (!returned) {
      deps_.logger.Fail("background task failed",
                        {{"task", task.name}, {"reason", done.error().message()}});
    }
    task.microseconds.Add(
        static_cast<double>((deps_.clock.Monotonic() - begun) / std::chrono::microseconds(1)));
    task.failures.Add(done ? 0 : 1);
    task.runs.Add();
  }
}

void PeriodicTasks::RunNow() {
  Post([this] {
    for (const Round& round : rounds_) {
      RunTasks(round);
    }
  });
}

void PeriodicTasks::Post(env::Task work) {
  strand_->Post([this, work = std::move(work)]() mutable {
    if (!cancelled_) {
      std::move(work)();
    }
  });
}

void PeriodicTasks::Stop() {
  Cancel();
  deps_.rest->Unsubscribe(this);
  env::AwaitOn(*strand_, [this] {
    const MutexLock lock(mutex_);
    for (Round& round : rounds_) {
      round.timer.reset();
    }
  });
}

}  // namespace quorate::cluster
