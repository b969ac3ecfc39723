#include "changefeed/follow_loop.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "base/catch_exceptions.h"
#include "base/codes.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/rpc/wait_until_current.h"
#include "env/wait.h"
#include "txn/blocking.h"

namespace quorate::changefeed {
namespace {

constexpr std::chrono::seconds kPeriod(1);
constexpr std::chrono::seconds kPeriodAtRest(5);
constexpr std::int64_t kPauseAfterError = 5;  // Seconds.
constexpr std::size_t kOpenedAtOnce = 10;
constexpr std::chrono::seconds kOpeningTimeout(2);
// Of a repository that needs nothing of this node until the node leads it again.
constexpr FollowProgress kFinished{.seen = Lsn{std::numeric_limits<std::uint64_t>::max()}};

Result<std::shared_ptr<cluster::Repository>> AwaitRepository(
    cluster::RepositoryManager& repositories, const std::string& name) {
  const auto find = [&](auto done) { repositories.Find(name, std::move(done)); };
  return env::Await<Result<std::shared_ptr<cluster::Repository>>>({.timeout = kOpeningTimeout},
                                                                  find)
      .value_or(Error(Code::kUnavailable, "the repository is still being opened"));
}

// Elections, closings and concurrent transactions cause these. They pass without an operator.
bool IsRoutine(Code code) {
  return IsTransient(code) || code == Code::kCancelled;
}

}  // namespace

FollowLoop::FollowLoop(Follower& follower, const Deps& deps, const TaskLimits& limits)
    : follower_(follower), deps_(deps), rounds_(deps.tasks), queues_(limits) {
}

FollowLoop::~FollowLoop() {
  Stop();
}

void FollowLoop::Start() {
  rounds_.Add(deps_.name, {.period = kPeriod, .first = {}, .at_rest = kPeriodAtRest},
              [this] { Poll(); });
  rounds_.Start();
}

void FollowLoop::Stop() {
  if (stopping_.exchange(true)) {
    return;
  }
  rounds_.Stop();
  env::RetryUntil({.pause = std::chrono::milliseconds(5)}, [this] { return tasks_ == 0; });
}

void FollowLoop::Poll() {
  if (stopping_) {
    return;
  }
  if (const Status begun = CatchExceptions([this] { return BeginRound(); }); !begun) {
    deps_.tasks.logger.Fail("cannot look for changes", {{"reason", begun.error().message()}});
  }
  rounds_.rest().DisturbIf(follows_ && HasWorkSoon());
}

// A pause that ends before the next round at rest counts as work, so that no retry is late.
bool FollowLoop::HasWorkSoon() {
  const std::int64_t soon = Now() + kPeriodAtRest.count();
  const MutexLock lock(mutex_);
  return !to_open_.empty() || std::ranges::any_of(progress_, [soon](const auto& entry) {
    return entry.second.unfinished && entry.second.at.next_unix <= soon;
  });
}

Status FollowLoop::BeginRound() {
  const bool followed = std::exchange(follows_, follower_.Prepare());
  NoteClosed();
  if (follows_) {
    if (!followed) {
      FindAll([](const std::string&) { return true; });  // Nobody looked for a while.
    } else if (const std::set<std::string> resumed = follower_.ListResumed(); !resumed.empty()) {
      FindAll([&resumed](const std::string& name) { return resumed.contains(name); });
    }
    OpenSome();
    BeginOthers(BeginLed());
  }
  return Ok();
}

// None for a repository that was deleted.
std::vector<std::string> FollowLoop::NamesFor(PartitionId partition) const {
  const std::optional<std::string> repository = deps_.metadata.catalog.FindName(partition);
  return repository ? follower_.NamesFor(*repository) : std::vector<std::string>();
}

void FollowLoop::NoteClosed() {
  for (const PartitionId repository : deps_.repositories.ClosedSince(closed_cursor_)) {
    for (const std::string& name : NamesFor(repository)) {
      const MutexLock lock(mutex_);
      Progress& progress = progress_[{repository, name}];
      progress.closed = progress.unfinished = true;
    }
  }
}

// A pause that began in the future began under a wrong clock.
bool FollowLoop::IsPauseOver(const Progress& progress) const {
  return deps_.metadata.wall_clock.HasPassed(
      progress.noted, std::chrono::seconds(progress.at.next_unix) - progress.noted);
}

bool FollowLoop::IsDue(const Progress& progress, bool changed) const {
  const bool pause_ends = progress.at.paused_at != Lsn{} && (changed || progress.closed);
  return progress.unfinished && !progress.running && (IsPauseOver(progress) || pause_ends);
}

std::set<FollowLoop::Work> FollowLoop::BeginLed() {
  std::set<Work> led;
  for (const cluster::LedRepository& repository : deps_.repositories.ListLed()) {
    for (const std::string& name : follower_.NamesFor(repository.name)) {
      const Work& work = *led.emplace(repository.partition, name).first;
      const MutexLock lock(mutex_);
      Progress& progress = progress_[work];
      progress.unfinished = progress.closed || progress.at.seen != repository.applied;
      if (IsDue(progress, progress.at.paused_at != repository.applied)) {
        Begin(work, progress, /*led=*/true);
      }
    }
  }
  return led;
}

// The repositories that were closed or deleted, or have another leader now.
void FollowLoop::BeginOthers(const std::set<Work>& led) {
  const MutexLock lock(mutex_);
  for (auto& [work, progress] : progress_) {
    if (led.contains(work) || !IsDue(progress, /*changed=*/false)) {
      continue;
    }
    progress.unfinished = std::ranges::count(NamesFor(work.first), work.second) > 0;
    if (progress.unfinished) {
      Begin(work, progress, /*led=*/false);
    }
  }
  std::erase_if(progress_, [&](const auto& entry) {
    const auto& [work, progress] = entry;
    return !progress.running && !progress.unfinished && !led.contains(work) &&
           IsPauseOver(progress);
  });
}

// A node that ended had perhaps not dealt with everything, and nobody may use the repository for a while.
void FollowLoop::FindAll(const std::function<bool(const std::string& name)>& wanted) {
  const auto known = deps_.repositories.List();
  for (const auto& repository : known ? *known : std::vector<cluster::RepositoryDescription>()) {
    if (std::ranges::any_of(follower_.NamesFor(repository.name), wanted)) {
      to_open_.insert(repository.partition);
    }
  }
}

void FollowLoop::OpenSome() {
  for (std::size_t i = 0; i < kOpenedAtOnce && !to_open_.empty(); ++i) {
    const PartitionId repository = to_open_.extract(to_open_.begin()).value();
    for (const std::string& name : NamesFor(repository)) {
      const MutexLock lock(mutex_);
      Progress& progress = progress_[{repository, name}];
      progress.must_open = progress.closed = progress.unfinished = true;
    }
  }
}

void FollowLoop::Begin(const Work& work, Progress& progress, bool led) {
  progress.running = true;
  progress.closed = false;
  ++tasks_;
  const std::string receiver = follower_.ReceiverOf(work.second);
  const bool must_open = std::exchange(progress.must_open, false);
  queues_.Add(receiver, [this, work, receiver, led, must_open] {
    const Result<FollowProgress> done = CatchExceptions([&]() -> Result<FollowProgress> {
      if (stopping_) {
        return FollowProgress{};
      }
      return led ? Follow(work) : must_open ? FollowAfterStart(work) : FollowClosed(work);
    });
    {
      const MutexLock lock(mutex_);
      Finish(work, done, must_open);
      queues_.Finish(receiver, done ? done->contact : Contact::kNone);
      StartWaiting();
    }
    --tasks_;
  });
  StartWaiting();
}

void FollowLoop::StartWaiting() {
  while (ReceiverQueues::Task task = queues_.Next()) {
    deps_.tasks.pool.Post(std::move(task));
  }
}

void FollowLoop::Finish(const Work& work, const Result<FollowProgress>& done, bool must_open) {
  Progress& after = progress_[work];
  after.running = false;
  after.at = done ? *done : FollowProgress{.next_unix = Now() + kPauseAfterError};
  after.noted = deps_.metadata.wall_clock.Now();
  after.unfinished = after.closed || after.at.seen == Lsn{};
  after.must_open = after.must_open || (must_open && !done);
  if (done) {
    after.failure.clear();
  } else if (!IsRoutine(done.error().code()) && after.failure != done.error().message()) {
    after.failure = done.error().message();
    deps_.tasks.logger.Warn(
        "cannot follow the changes of a repository",
        {{"repository", deps_.metadata.catalog.FindName(work.first).value_or("")},
         {"follower", work.second},
         {"reason", after.failure}});
  }
}

Result<FollowProgress> FollowLoop::Follow(const Work& work) {
  const std::optional<std::string> repository = deps_.metadata.catalog.FindName(work.first);
  return repository ? follower_.Follow(*repository, work.second) : kFinished;
}

// If the stored state cannot be validated, opening the repository shows why.
Result<FollowProgress> FollowLoop::FollowClosed(const Work& work) {
  if (const auto stored = deps_.repositories.ReadStored(work.first); stored && !stopping_) {
    const Result<std::optional<std::int64_t>> due = follower_.FindDue(*stored, work.second);
    if (due && !due->has_value()) {
      return kFinished;
    }
    if (const std::int64_t next = due ? due->value_or(0) : 0; next > Now()) {
      return FollowProgress{.next_unix = next, .paused_at = stored->snapshot.lsn()};
    }
  }
  return OpenAndFollow(work);
}

// A replica may lack later changes. Then the node of a replica that has them finds them.
Result<FollowProgress> FollowLoop::FollowAfterStart(const Work& work) {
  if (const auto stored = deps_.repositories.ReadStored(work.first);
      stored && !stored->has_unapplied && follower_.StoresProgressInRepository()) {
    if (const auto due = follower_.FindDue(*stored, work.second); due && !due->has_value()) {
      return kFinished;
    }
  }
  return OpenAndFollow(work);
}

// Holds the repository, because a crowded node may close it again before the next round.
Result<FollowProgress> FollowLoop::OpenAndFollow(const Work& work) {
  if (stopping_) {
    return FollowProgress{};
  }
  const std::optional<std::string> name = deps_.metadata.catalog.FindName(work.first);
  if (!name) {
    return kFinished;
  }
  const auto repository = AwaitRepository(deps_.repositories, *name);
  if (repository && (*repository)->partition() != work.first) {
    return Error(Code::kUnavailable, "the name has gone to another repository");
  }
  if (!repository) {
    const Error& error = repository.error();
    const bool lasts = error.code() == Code::kNotFound || error.code() == Code::kCorruption ||
                       cluster::NoLocalReplicaOf(error) != nullptr;
    return lasts ? kFinished : Result<FollowProgress>(Error(error));
  }
  // Only its leader puts a group to sleep, so the loop of that node learns of it.
  if (cluster::AwaitLeader((*repository)->transactions(), deps_.metadata.self) !=
      deps_.metadata.self) {
    return kFinished;
  }
  QUORATE_TRY(txn::AwaitSnapshot((*repository)->transactions()));  // Until the log is applied.
  return Follow(work);
}

}  // namespace quorate::changefeed
