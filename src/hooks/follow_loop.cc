#include "hooks/follow_loop.h"

#include <chrono>
#include <thread>
#include <utility>

namespace quorate::hooks {
namespace {

constexpr std::chrono::seconds kPeriod(1);
constexpr std::int64_t kPauseAfterError = 5;  // Seconds.
constexpr std::size_t kOpenedAtOnce = 10;

}  // namespace

FollowLoop::FollowLoop(Follower& follower, const Deps& deps)
    : follower_(follower), deps_(deps), strand_(deps.pool.NewStrand()) {
}

FollowLoop::~FollowLoop() {
  Stop();
}

void FollowLoop::Start() {
  ++tasks_;
  strand_->Post([this] {
    Look();
    --tasks_;
  });
}

void FollowLoop::Stop() {
  if (stopping_.exchange(true)) {
    return;
  }
  ++tasks_;
  strand_->Post([this] {
    timer_.reset();
    --tasks_;
  });
  while (tasks_ > 0) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

void FollowLoop::Look() {
  if (stopping_) {
    return;
  }
  const bool followed = std::exchange(follows_, follower_.Prepare());
  if (follows_) {
    if (!followed) {
      FindAll();  // Nobody looked for a while.
    }
    OpenSome();
    BeginSome();
  }
  timer_ = deps_.timers.After(kPeriod, *strand_, [this] { Look(); });
}

void FollowLoop::BeginSome() {
  std::set<std::string> open;
  for (const cluster::LedRepository& repository : deps_.node.LedRepositories()) {
    open.insert(repository.name);
    for (const std::string& name : follower_.NamesFor(repository.name)) {
      const Work work(repository.name, name);
      const MutexLock lock(mutex_);
      Progress& progress = progress_[work];
      const bool due =
          progress.at.next_unix <= Now() ||
          (progress.at.paused_at != Lsn{} && progress.at.paused_at != repository.applied);
      if (!progress.running && progress.at.seen != repository.applied && due) {
        progress.running = true;
        Begin(work);
      }
    }
  }
  // A repository that nobody uses is closed, also when a follower has not dealt with all of it.
  const MutexLock lock(mutex_);
  std::erase_if(progress_, [&](const auto& entry) {
    const auto& [work, progress] = entry;
    if (progress.running || open.contains(work.first) || progress.at.next_unix > Now()) {
      return false;
    }
    if (progress.at.seen == Lsn{}) {
      to_open_.insert(work.first);
    }
    return true;
  });
}

// A node that ended had perhaps not dealt with everything, and nobody may use the repository for a while.
void FollowLoop::FindAll() {
  const auto known = deps_.node.ListRepositories();
  for (const auto& repository : known ? *known : std::vector<cluster::RepositoryDescription>()) {
    if (!follower_.NamesFor(repository.name).empty()) {
      to_open_.insert(repository.name);
    }
  }
}

void FollowLoop::OpenSome() {
  for (std::size_t i = 0; i < kOpenedAtOnce && !to_open_.empty(); ++i) {
    deps_.node.FindRepository(to_open_.extract(to_open_.begin()).value(), [](const auto&) {});
  }
}

void FollowLoop::Begin(const Work& work) {
  ++tasks_;
  deps_.pool.Post([this, work] {
    const Result<FollowProgress> done = follower_.Follow(work.first, work.second);
    {
      const MutexLock lock(mutex_);
      progress_[work] = {.at =
                             done ? *done : FollowProgress{.next_unix = Now() + kPauseAfterError}};
    }
    --tasks_;
  });
}

}  // namespace quorate::hooks
