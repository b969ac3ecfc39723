#include "cluster/common/periodic_tasks.h"

#include <algorithm>

#include "base/catch_exceptions.h"
#include "cluster/common/paused_tasks.h"
#include "env/wait.h"

namespace quorate::cluster {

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
  Post([this] {
    for (Round& round : rounds_) {
      Arm(round, round.schedule.first);
    }
  });
}

void PeriodicTasks::Arm(Round& round, std::chrono::nanoseconds delay) {
  round.timer = deps_.timers.After(delay, *strand_, [this, &round] {
    RunTasks(round);
    if (!cancelled_) {
      Arm(round, round.schedule.period);
    }
  });
}

void PeriodicTasks::RunTasks(const Round& round) {
  for (const Task& task : round.tasks) {
    if (cancelled_) {
      return;
    }
    if (IsTaskPaused(task.name)) {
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
  env::AwaitOn(*strand_, [this] {
    for (Round& round : rounds_) {
      round.timer.reset();
    }
  });
}

}  // namespace quorate::cluster
