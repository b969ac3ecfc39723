#include "http/api/job.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/catch_exceptions.h"
#include "base/mutex.h"
#include "http/transport/uri.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

constexpr std::chrono::milliseconds kTick{250};
// After this time without a line, the newest one is sent again. So clients and proxies see that the
// job is alive.
constexpr std::chrono::seconds kSilenceMax{10};
// An attempt counts for at most so long, because a longer one has worked or waited for its turn.
constexpr std::chrono::minutes kStallOfAttemptMax{1};

// The lines on their way from the thread that works to the connection.
class Steps {
 public:
  // Any thread.
  void Add(std::string_view line) {
    const bool transient = line.ends_with('\r');
    if (transient) {
      line.remove_suffix(1);
    }
    const MutexLock lock(mutex_);
    newest_ = line;
    if (!transient && waiting_.size() < kWaitingMax) {
      waiting_.emplace_back(line);
    }
  }
  std::vector<std::string> Take() {
    const MutexLock lock(mutex_);
    return std::exchange(waiting_, {});
  }
  std::string newest() const {
    const MutexLock lock(mutex_);
    return newest_;
  }

 private:
  static constexpr std::size_t kWaitingMax = 100;  // Later ones are left out.

  mutable Mutex mutex_;  // Guards the members below.
  std::vector<std::string> waiting_ QUORATE_GUARDED_BY(mutex_);
  std::string newest_ QUORATE_GUARDED_BY(mutex_);
};

class JobRunner {
 public:
  JobRunner(const service::Services& services, Exchange& exchange, const Job& job)
      : services_(services), exchange_(exchange), repository_(*job.repository), job_(job) {}

  Awaitable<void> Run();

 private:
  Awaitable<Result<Json>> Work();
  Awaitable<Result<Json>> Attempt();
  Awaitable<Result<Json>> RunWithTicks(std::function<Result<Json>()> work);
  Awaitable<void> Tick();
  Awaitable<void> SendProgress(std::string step);
  Awaitable<void> SendLine(Json json);
  Awaitable<void> SendEnd(Result<Json> result);
  Result<Json> Conclude(Result<Json> result) const;
  // Work that was cut off may have committed a part.
  Code CodeOfCutOff() const { return job_.only_reads ? Code::kUnavailable : Code::kOutcomeUnknown; }

  const service::Services& services_;
  Exchange& exchange_;
  cluster::Repository& repository_;
  const Job& job_;
  const bool sends_lines_ = !WantsJsonDocument(exchange_.head().Find("accept"));

  std::stop_source stop_;
  Steps steps_;
  std::atomic<bool> has_progressed_{false};
  std::chrono::nanoseconds last_sent_{};
};

Awaitable<void> JobRunner::Run() {
  if (sends_lines_) {
    ResponseHead head;
    head.content_type = "application/x-ndjson";
    head.headers.emplace_back("Cache-Control", "no-store");
    exchange_.response().Start(head);
  }
  last_sent_ = services_.deps.clock.Monotonic();
  const auto cancel = [this] { stop_.request_stop(); };
  auto watch = exchange_.WatchGone(cancel);
  const std::stop_callback closing(repository_.closing(), cancel);

  Result<Json> result = co_await Work();
  watch.reset();
  if (!result && job_.after_failure && !services_.stopping.load() &&
      !repository_.closing().stop_requested()) {
    std::function<Result<Json>()> finish = [this, last = result.error()]() -> Result<Json> {
      return job_.after_failure(last);
    };
    result = co_await RunWithTicks(std::move(finish));
  }
  for (const std::string& step : steps_.Take()) {
    co_await SendProgress(step);
  }
  co_await SendEnd(Conclude(std::move(result)));
}

Awaitable<void> JobRunner::SendEnd(Result<Json> result) {
  if (!sends_lines_) {
    auto send =
        result ? SendJson(exchange_, 200, *result) : SendJsonError(exchange_, result.error());
    co_return co_await std::move(send);
  }
  Json last = result ? Json{{"result", std::move(*result)}} : ErrorJson(result.error());
  co_await SendLine(std::move(last));
  const Status sent = co_await exchange_.response().Finish();
  static_cast<void>(sent);  // A client that left needs no answer.
}

Result<Json> JobRunner::Conclude(Result<Json> result) const {
  // Without its files, a repository looks damaged to a reader.
  if ((!result || job_.only_reads) && repository_.closing().stop_requested()) {
    return Error(CodeOfCutOff(), "the repository is being closed");
  }
  if (!result && services_.stopping.load()) {
    return Error(CodeOfCutOff(), "the server is stopping");
  }
  return result;
}

// Tries again while the work is not possible yet.
Awaitable<Result<Json>> JobRunner::Work() {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  asio::steady_timer pause(executor);
  std::string reason;
  JobStall stall;
  std::chrono::nanoseconds failed_at = services_.deps.clock.Monotonic();
  for (;;) {
    Result<Json> result = co_await Attempt();
    if (result || result.error().code() != Code::kUnavailable || stop_.stop_requested()) {
      co_return result;
    }
    const std::chrono::nanoseconds now = services_.deps.clock.Monotonic();
    if (!stall.AddFailure(now - std::exchange(failed_at, now), has_progressed_.exchange(false))) {
      co_return Error(CodeOfCutOff(),
                      fmt::format("no progress for {} minutes: {}", JobStall::kMax.count(),
                                  result.error().message()));
    }
    if (reason != result.error().message()) {
      reason = result.error().message();
      steps_.Add("waiting: " + reason);
    }
    error_code ignored;
    pause.expires_after(kTick);
    co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    co_await Tick();
  }
}

// Each job takes a thread of the pool for long. Those that wait for their turn take none.
Awaitable<Result<Json>> JobRunner::Attempt() {
  service::Admission::OnWait on_wait = [this, is_first = true]() mutable {
    if (std::exchange(is_first, false)) {
      steps_.Add(job_.work_class == service::WorkClass::kJob
                     ? "waiting: other repositories are being repacked or checked"
                 : job_.work_class == service::WorkClass::kMirrorJob
                     ? "waiting: other mirrors are being synced"
                     : "waiting: other listings are running");
    }
    return Tick();
  };
  const Result<service::Admission::Grant> grant = co_await services_.admission.AdmitWithProgress(
      job_.work_class, exchange_.client(), stop_.get_token(), std::move(on_wait));
  if (!grant) {
    co_return grant.error();
  }
  std::function<Result<Json>()> work = [this] {
    return job_.work({.cancelled = stop_.get_token(),
                      .on_step = [this](std::string_view line) { steps_.Add(line); },
                      .on_progress = [this] { has_progressed_ = true; }});
  };
  Result<Json> result = co_await RunWithTicks(std::move(work));
  co_return result;
}

Awaitable<Result<Json>> JobRunner::RunWithTicks(std::function<Result<Json>()> work) {
  auto start = [this, &work](Callback<Result<Json>> done) {
    services_.deps.git.Post(
        [&work, done = std::move(done)]() mutable { std::move(done)(CatchExceptions(work)); });
  };
  std::function<Awaitable<void>()> tick = [this] { return Tick(); };
  Result<Json> result =
      co_await net::AwaitWithTicks<Result<Json>>(kTick, std::move(tick), std::move(start));
  co_return result;
}

Awaitable<void> JobRunner::Tick() {
  if (services_.stopping.load()) {
    stop_.request_stop();
  }
  for (const std::string& step : steps_.Take()) {
    co_await SendProgress(step);
  }
  if (services_.deps.clock.Monotonic() - last_sent_ >= kSilenceMax) {
    std::string newest = steps_.newest();
    co_await SendProgress(std::move(newest));
  }
}

Awaitable<void> JobRunner::SendProgress(std::string step) {
  if (!sends_lines_) {
    co_return;
  }
  Json line = Json::object();
  line["progress"] = std::move(step);
  co_await SendLine(std::move(line));
}

Awaitable<void> JobRunner::SendLine(Json json) {
  last_sent_ = services_.deps.clock.Monotonic();
  const std::string line = JsonText(json);
  const Status sent = co_await exchange_.response().Write(line);
  if (!sent) {
    stop_.request_stop();
  }
}

}  // namespace

bool JobStall::AddFailure(std::chrono::nanoseconds time, bool has_progressed) {
  stalled_ = has_progressed
                 ? std::chrono::nanoseconds(0)
                 : stalled_ + std::min<std::chrono::nanoseconds>(time, kStallOfAttemptMax);
  return stalled_ < kMax;
}

Awaitable<void> RunJob(const service::Services& services, Exchange& exchange, Job job) {
  JobRunner runner(services, exchange, job);
  co_await runner.Run();
  if (job.afterwards) {
    auto end = [&job] {
      job.afterwards();
      return true;
    };
    co_await net::OnPool(services.deps.git, std::move(end));
  }
}

}  // namespace quorate::http
