#include "env/posix/timers.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <utility>

#include "base/mutex.h"
#include "env/thread.h"

namespace quorate::env {
namespace {

using TimePoint = std::chrono::steady_clock::time_point;

// About 30 years: far enough for "never", near enough not to overflow a time point.
constexpr std::chrono::nanoseconds kDelayMax = std::chrono::hours(24 * 365 * 30);

// State shared by the timer and its task on the way to the strand.
struct Shot {
  std::atomic<bool> cancelled = false;
  Task task;
};

}  // namespace

// Pending timers, ordered by due time. Handles hold it too, so they may outlive the thread.
class PosixTimers::Wheel {
 public:
  using Key = std::pair<TimePoint, std::uint64_t>;  // The number distinguishes equal times.

  void Start() {
    thread_ = Thread(
        "timers", [this] { Run(); }, Blocking::kForbidden);
  }

  void Stop() {
    {
      const MutexLock lock(mutex_);
      stopping_ = true;
    }
    changed_.NotifyAll();
    thread_ = {};
  }

  Key Add(TimePoint due, Strand& strand, std::shared_ptr<Shot> shot) {
    const MutexLock lock(mutex_);
    const Key key{due, made_++};
    const auto added = pending_.emplace(key, Due{&strand, std::move(shot)}).first;
    if (added == pending_.begin()) {
      changed_.NotifyAll();
    }
    return key;
  }

  // Once it returns, the timer's strand is not touched any more.
  void Remove(const Key& key) {
    const MutexLock lock(mutex_);
    pending_.erase(key);
  }

 private:
  struct Due {
    Strand* strand;
    std::shared_ptr<Shot> shot;
  };

  void Run() {
    MutexLock lock(mutex_);
    while (!stopping_) {
      if (pending_.empty()) {
        changed_.Wait(mutex_);
        continue;
      }
      const TimePoint next = pending_.begin()->first.first;
      if (std::chrono::steady_clock::now() < next) {
        changed_.WaitUntil(mutex_, next);
        continue;
      }
      const Due due = std::move(pending_.begin()->second);
      pending_.erase(pending_.begin());
      // Post while holding the lock: a thread that cancels a timer may destroy its strand right
      // afterwards.
      due.strand->Post([shot = due.shot] {
        if (!shot->cancelled) {
          std::move(shot->task)();
        }
      });
    }
  }

  Mutex mutex_;  // Taken before a strand's own; nothing is taken before it.
  ConditionVariable changed_;
  std::map<Key, Due> pending_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t made_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
  Thread thread_;
};

class PosixTimers::Handle final : public Timer {
 public:
  Handle(std::shared_ptr<Wheel> wheel, Wheel::Key key, std::shared_ptr<Shot> shot)
      : wheel_(std::move(wheel)), key_(key), shot_(std::move(shot)) {}

  // The last holder of the shot destroys the task, never under the wheel's lock, because the task's
  // captures may own timers.
  ~Handle() override {
    shot_->cancelled = true;
    wheel_->Remove(key_);
  }

 private:
  const std::shared_ptr<Wheel> wheel_;
  const Wheel::Key key_;
  const std::shared_ptr<Shot> shot_;
};

PosixTimers::PosixTimers() : wheel_(std::make_shared<Wheel>()) {
  wheel_->Start();
}

PosixTimers::~PosixTimers() {
  wheel_->Stop();
}

std::unique_ptr<Timer> PosixTimers::After(std::chrono::nanoseconds delay, Strand& strand,
                                          Task task) {
  const auto shot = std::make_shared<Shot>();
  shot->task = std::move(task);
  const TimePoint due = std::chrono::steady_clock::now() + std::min(delay, kDelayMax);
  return std::make_unique<Handle>(wheel_, wheel_->Add(due, strand, shot), shot);
}

}  // namespace quorate::env
