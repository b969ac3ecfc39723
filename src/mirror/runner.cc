#include "mirror/runner.h"

#include <chrono>
#include <string>

#include "base/catch_exceptions.h"
#include "env/wait.h"
#include "mirror/lost_owners.h"
#include "mirror/missing_files.h"
#include "mirror/pull.h"
#include "mirror/push.h"
#include "mirror/records.h"
#include "mirror/thread_fiber.h"

namespace quorate::mirror {
namespace {

// A run begins again with the new state if a removal has ended it, or if it has lost a race against the run of another leader.
Result<Outcome> RunToEnd(service::Worker& worker, const HostOptions& hosts,
                         const access::Mirror& mirror, const Order& order,
                         const RunStatus& before) {
  constexpr int kAttemptsMax = 3;
  for (int attempt = 1;; ++attempt) {
    Run run(worker, hosts, mirror, order, before);
    Result<Outcome> result = mirror.pushes ? Push(run) : Pull(run);
    if (result || attempt == kAttemptsMax ||
        (result.error().code() != Code::kConflict && run.CheckNothingRemoved())) {
      return result ? result : run.Diagnose(result.error());
    }
  }
}

}  // namespace

void Runner::Start(const Order& order) {
  Result<access::Mirror> found = FindMirror(node_.metadata(), order.repository, order.mirror);
  if (!found || found->paused || (!found->stopped.empty() && !order.force) ||
      (found->pushes && HasLostOwner(node_.access(), *found))) {
    return;
  }
  const Result<service::RemoteAccess> access = service::AccessOf({.url = found->url});
  const std::string host = access ? UrlOfEndpoint(access->endpoint) : "";
  const MutexLock lock(mutex_);
  if (stopping_ || active_.contains(order.mirror) ||
      (order.ticket != 0 && board_.Find(order.mirror).ticket == order.ticket)) {
    return;
  }
  const Active& active =
      active_.emplace(order.mirror, Active{.repository = order.repository, .mirror = *found})
          .first->second;
  queues_.Add(
      host, [this, order, host, mirror = *std::move(found), cancelled = active.cancel.get_token()] {
        if (!cancelled.stop_requested()) {
          Execute(order, mirror, cancelled);
        }
        if (!IsInForce(node_.metadata(), order.repository, mirror)) {
          RunStatus status = board_.Find(mirror.id);
          status.next_unix = node_.wall_clock().NowSeconds();  // Run again with the new settings.
          board_.Merge({{mirror.id, status}});
        }
        const MutexLock ending(mutex_);
        active_.erase(order.mirror);
        // The failure of one repository says little about the others of its host.
        queues_.Finish(host, changefeed::Contact::kNone);
        StartWaiting();
      });
  StartWaiting();
}

void Runner::StartWaiting() {
  while (changefeed::ReceiverQueues::Task task = queues_.Next()) {
    pool_.Post(std::move(task));
  }
}

void Runner::Execute(const Order& order, const access::Mirror& mirror,
                     const std::stop_token& cancelled) {
  const env::WallClock& clock = node_.wall_clock();
  const std::int64_t began = clock.NowSeconds();
  const RunStatus before = board_.Find(mirror.id);
  const Result<Outcome> result = CatchExceptions([&]() -> Result<Outcome> {
    ThreadFiber fiber;
    net::Client client([] {});
    client.set_origin({.caller = "(mirrors)",
                       .repository = node_.catalog().FindName(order.repository).value_or("")});
    service::Worker worker(services_, fiber, client, cancelled);
    Outcome outcome = QUORATE_TRY(RunToEnd(worker, hosts_, mirror, order, before));
    QUORATE_TRY(StoreStop(order, mirror, outcome));
    return outcome;
  });
  if (cancelled.stop_requested() || !IsInForce(node_.metadata(), order.repository, mirror)) {
    return;
  }
  RunStatus after = StatusAfter(board_.Find(mirror.id), mirror, result, began, clock.Now().count());
  after.node = node_.id();
  if (!result && after.outcome.warning.empty()) {
    const std::string repository = node_.catalog().FindName(order.repository).value_or("");
    after.outcome.warning = StoredWarningOf(node_.repositories(), repository, mirror);
  }
  after.ticket = order.ticket != 0 ? order.ticket : after.ticket;
  board_.Merge({{mirror.id, after}});
  Report(order, mirror, before, after);
}

Status Runner::StoreStop(const Order& order, const access::Mirror& mirror, const Outcome& outcome) {
  if (outcome.stop == mirror.stopped || !IsInForce(node_.metadata(), order.repository, mirror)) {
    return Ok();
  }
  access::AccessChanges changes = node_.metadata().ChangeAccess("mirror/" + mirror.name);
  QUORATE_TRY(EditMirror(node_.catalog(), changes, order.repository, mirror.id,
                         [&outcome](access::Mirror& stored) { stored.stopped = outcome.stop; }));
  node_.metadata().ShareAccess();
  return Ok();
}

void Runner::Report(const Order& order, const access::Mirror& mirror, const RunStatus& before,
                    const RunStatus& after) {
  env::Logger& logger = services_.deps.logger;
  const std::string repository = node_.catalog().FindName(order.repository).value_or("");
  if (after.outcome.warning != before.outcome.warning && !after.outcome.warning.empty()) {
    logger.Warn(
        "mirror lacks LFS files",
        {{"repository", repository}, {"mirror", mirror.name}, {"reason", after.outcome.warning}});
  }
  if (after.problem.empty()) {
    if (!before.problem.empty()) {
      logger.Info("mirror works again", {{"repository", repository}, {"mirror", mirror.name}});
    }
    return;
  }
  if (after.failures == 1 || (after.failures == 0 && after.problem != before.problem)) {
    logger.Warn("mirror failed",
                {{"repository", repository}, {"mirror", mirror.name}, {"reason", after.problem}});
  }
  // So the age of a lasting failure survives a restart of all nodes. The next failure tries again.
  const bool is_wrong = env::WallClock::IsFarAhead(std::chrono::seconds(mirror.success_unix),
                                                   node_.wall_clock().Now());
  if ((after.success_unix > mirror.success_unix || is_wrong) && node_.membership().CheckContact()) {
    access::AccessChanges changes = node_.metadata().ChangeAccess("mirror/" + mirror.name);
    static_cast<void>(
        EditMirror(node_.catalog(), changes, order.repository, mirror.id,
                   [&after](access::Mirror& stored) { stored.success_unix = after.success_unix; }));
  }
}

std::set<std::uint64_t> Runner::Running() const {
  std::set<std::uint64_t> running;
  const MutexLock lock(mutex_);
  for (const auto& [mirror, active] : active_) {
    running.insert(mirror);
  }
  return running;
}

void Runner::CancelOutdated() {
  const MutexLock lock(mutex_);
  for (auto& [mirror, active] : active_) {
    if (!IsInForce(node_.metadata(), active.repository, active.mirror)) {
      active.cancel.request_stop();
    }
  }
}

void Runner::CancelAll() {
  const MutexLock lock(mutex_);
  stopping_ = true;
  for (auto& [mirror, active] : active_) {
    active.cancel.request_stop();
  }
}

void Runner::AwaitRuns() {
  env::RetryUntil({.pause = std::chrono::milliseconds(5)}, [this] {
    const MutexLock lock(mutex_);
    return active_.empty();
  });
}

}  // namespace quorate::mirror
