// Real workers and a real Admission, in one thread and on a manual clock.
#include "service/admission/deadlock_breaker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "base/testing/seeds.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"
#include "service/read/worker.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

constexpr std::uint64_t Mib(std::uint64_t count) {
  return count << 20;
}

class Crowd {
 public:
  static constexpr std::uint64_t kBudget = Mib(256);

  struct Request {
    // Each step lets the other requests run.
    Status Grow(std::uint64_t bytes) {
      charges.push_back(QUORATE_TRY(worker->Charge(bytes)));
      worker->fiber().Yield();
      return Ok();
    }
    Status GrowInSteps(int mebibytes) {
      for (int i = 0; i < mebibytes; ++i) {
        QUORATE_TRY(Grow(Mib(1)));
      }
      return Ok();
    }
    // Sends to a client that reads nothing until ResumeClients().
    Status Stall() {
      has_sent = true;
      return worker->fiber().AwaitCall<Status>(
          [this](Callback<Status> done) { stalled.emplace(std::move(done)); });
    }

    net::Client client{[] {}};
    Worker* worker = nullptr;
    bool has_sent = false;
    std::vector<std::shared_ptr<const void>> charges;
    std::optional<Callback<Status>> stalled;
    std::string outcome = "unfinished";
  };
  using Script = std::function<Status(Request&)>;

  Crowd(const Services& real, std::uint64_t seed, std::uint64_t budget = kBudget) : env_(seed) {
    ServiceOptions options = real.options;
    options.views_directory += "/crowd";
    options.request_bytes_max = budget;
    options.children_max = 4;
    layer_ = ServiceLayer::Open(options, {.node = real.deps.node,
                                          .git = env_,
                                          .cache = env_,
                                          .commands = env_,
                                          .timers = env_,
                                          .children = real.deps.children,
                                          .files = real.deps.files,
                                          .clock = env_,
                                          .logger = real.deps.logger,
                                          .metrics = metrics_})
                 .value();
  }
  ~Crowd() {
    cancelled_.request_stop();
    while (Count("unfinished") > 0) {
      ResumeClients();
      RunSteps();
    }
  }

  Request& Start(const std::string& caller, Script script) {
    Request& request = requests_.emplace_back();
    request.client.set_origin({.caller = caller});
    const auto run = [this, &request, script = std::move(script)](net::Fiber& fiber) {
      Worker worker(layer_->services(), fiber, request.client, cancelled_.get_token());
      request.worker = &worker;
      const Status served = Serve(request, script);
      request.outcome = served ? "ok" : served.error().message();
    };
    asio::co_spawn(context_, net::RunFiber(env_, run), asio::detached);
    return request;
  }
  void StartMany(int count, const Script& script) {
    for (int i = 0; i < count; ++i) {
      Start(std::to_string(requests_.size()), script);
    }
  }
  // Runs until time alone changes nothing. No wait times out, because limiters measure that in real minutes.
  void Settle() {
    RunSteps();
    do {
      env_.Pass(DeadlockBreaker::kPatience);
      admission().breaker().Poll();
    } while (RunSteps());
  }
  bool ResumeClients() {
    bool any = false;
    for (Request& request : requests_) {
      if (auto done = std::exchange(request.stalled, std::nullopt)) {
        std::move (*done)(Ok());
        any = true;
      }
    }
    return any;
  }
  void Finish() {
    do {
      Settle();
    } while (ResumeClients());
  }
  // As the turn of a branch.
  Result<ConcurrencyLimiter::Permit> Lock(Request& request) {
    auto permit = request.worker->fiber().Await<Result<ConcurrencyLimiter::Permit>>([&] {
      return lock_.Acquire(
          request.client, {.cancelled = cancelled_.get_token(), .breaker = &admission().breaker()});
    });
    EXPECT_LE(lock_.used(), 1U);
    return permit;
  }

  int Count(const std::string& outcome) const {
    return static_cast<int>(std::ranges::count(requests_, outcome, &Request::outcome));
  }
  std::uint64_t Used(const char* name) {
    return static_cast<std::uint64_t>(
        metrics_.Value("quorate_admission_used", {{"class", name}}).value());
  }
  double restarts() { return metrics_.Value("quorate_admission_restarts_total").value(); }
  double excesses() { return metrics_.Value("quorate_admission_excesses_total").value(); }
  std::uint64_t peak() const { return peak_; }

 private:
  Admission& admission() { return layer_->services().admission; }
  static Status Serve(Request& request, const Script& script) {
    request.worker->HoldPlace(QUORATE_TRY(request.worker->Admit(WorkClass::kQuery)));
    const auto attempt = [&] {
      EXPECT_FALSE(request.has_sent) << "it starts again after its output";
      Status done = script(request);
      request.charges.clear();
      return done;
    };
    return request.worker->RunRestartable(attempt, [&] { return !request.has_sent; });
  }
  // Returns whether a request has moved.
  bool RunSteps() {
    for (bool moved = false;;) {
      context_.restart();
      const bool polled = context_.poll() > 0;
      moved = moved || polled;
      peak_ = std::max(peak_, Used("memory"));
      if (!env_.RunOne() && !polled) {
        return moved;
      }
    }
  }

  env::ManualEnv env_;
  env::FakeMetrics metrics_;
  asio::io_context context_;
  std::unique_ptr<ServiceLayer> layer_;
  ConcurrencyLimiter lock_{
      {.capacity = 1, .is_lock = true}, env_, LimiterMetrics(metrics_, "lock")};
  std::stop_source cancelled_;
  std::list<Request> requests_;
  std::uint64_t peak_ = 0;
};

using DeadlockBreakerTest = ServiceTest;

TEST_F(DeadlockBreakerTest, GrowingQueriesTakeTurnsWithinTheBudget) {
  Crowd crowd(services(), 1);
  crowd.StartMany(12, [](Crowd::Request& request) { return request.GrowInSteps(150); });
  crowd.Settle();
  EXPECT_EQ(crowd.Count("ok"), 12);
  EXPECT_LE(crowd.peak(), Crowd::kBudget);
  EXPECT_GT(crowd.restarts(), 0);
  EXPECT_LT(crowd.restarts(), 12 * 6);
}

TEST_F(DeadlockBreakerTest, OfQueriesThatHaveSentOutputOneAtATimeExceedsTheBudget) {
  Crowd crowd(services(), 1);
  crowd.StartMany(12, [](Crowd::Request& request) -> Status {
    request.has_sent = true;
    QUORATE_TRY(request.GrowInSteps(100));
    return request.Stall();
  });
  crowd.Settle();
  EXPECT_GT(crowd.Used("memory"), Crowd::kBudget);
  const Crowd::Request& push = crowd.Start("ann", [](Crowd::Request& request) -> Status {
    QUORATE_TRY(request.worker->Admit(WorkClass::kPushProcess));
    return Ok();
  });
  crowd.Settle();
  EXPECT_EQ(push.outcome, "ok");
  crowd.Finish();
  EXPECT_EQ(crowd.Count("ok"), 13);
  EXPECT_LE(crowd.peak(), Crowd::kBudget + Mib(100));
}

TEST_F(DeadlockBreakerTest, AQueryWaitsForOneThatRuns) {
  Crowd crowd(services(), 1);
  for (const char* const caller : {"ann", "bob"}) {
    crowd.Start(caller, [](Crowd::Request& request) -> Status {
      QUORATE_TRY(request.GrowInSteps(150));
      return request.Stall();
    });
    crowd.Settle();
  }
  crowd.Finish();
  EXPECT_EQ(crowd.Count("ok"), 2);
  EXPECT_EQ(crowd.restarts() + crowd.excesses(), 0);
}

TEST_F(DeadlockBreakerTest, ALoneQueryThatGrowsTooLargeLearnsTheLimit) {
  Crowd crowd(services(), 1);
  const Crowd::Request& lone =
      crowd.Start("ann", [](Crowd::Request& request) { return request.GrowInSteps(300); });
  crowd.Settle();
  EXPECT_EQ(
      lone.outcome,
      "the query needs at least 209 MiB of memory, and limits.memory_bytes allows one 192 MiB");
}

TEST_F(DeadlockBreakerTest, StalledDownloadsLeaveHalfOfTheMemoryAndAllPlacesOfQueries) {
  for (const WorkClass work :
       {WorkClass::kQueryMemory, WorkClass::kQueryProcess, WorkClass::kLfsDownload}) {
    Crowd crowd(services(), 1);
    crowd.StartMany(140, [work](Crowd::Request& request) -> Status {
      request.worker->BeginDownload();
      const Admission::Grant grant =
          QUORATE_TRY(request.worker->Admit(work, work == WorkClass::kQueryMemory ? Mib(8) : 0));
      return request.Stall();
    });
    crowd.Settle();
    EXPECT_LE(crowd.Used("memory"), Crowd::kBudget / 2);
    EXPECT_EQ(crowd.Used("query") + crowd.Used("query_memory") + crowd.Used("query_process"), 0U);
    for (const bool has_sent : {false, true}) {
      crowd.StartMany(6, [has_sent](Crowd::Request& request) {
        request.has_sent = has_sent;
        return request.GrowInSteps(60);
      });
    }
    crowd.Settle();
    EXPECT_EQ(crowd.Count("ok"), 12);
    crowd.Finish();
    EXPECT_EQ(crowd.Count("ok"), 152);
  }
}

void FillShareOfDownloads(Crowd& crowd) {
  crowd.StartMany(40, [](Crowd::Request& request) -> Status {
    request.worker->BeginDownload();
    QUORATE_TRY(request.Grow(Mib(4)));
    return request.Stall();
  });
  crowd.Settle();
}

TEST_F(DeadlockBreakerTest, QueriesThatFitAloneEndWhileDownloadsStall) {
  Crowd crowd(services(), 1);
  FillShareOfDownloads(crowd);
  crowd.StartMany(4, [](Crowd::Request& request) { return request.GrowInSteps(150); });
  crowd.StartMany(4, [](Crowd::Request& request) { return request.Grow(Mib(150)); });
  crowd.Settle();
  EXPECT_EQ(crowd.Count("ok"), 8);
  EXPECT_LE(crowd.peak(), Crowd::kBudget + Mib(150));
}

TEST_F(DeadlockBreakerTest, ASmallDownloadPassesStalledOnes) {
  Crowd crowd(services(), 1);
  FillShareOfDownloads(crowd);
  const Crowd::Request& small = crowd.Start("ann", [](Crowd::Request& request) {
    request.worker->BeginDownload();
    return request.Grow(100'000);
  });
  crowd.Settle();
  EXPECT_EQ(small.outcome, "ok");
}

// Takes memory, processes and a lock in any order, at most `bytes_max` and two processes. Each attempt does the same.
Status ActAtRandom(Crowd& crowd, Crowd::Request& request, Prng prng, std::uint64_t bytes_max) {
  const std::vector<WorkClass> classes = {WorkClass::kQueryProcess, WorkClass::kPushProcess,
                                          WorkClass::kDownloadProcess, WorkClass::kLfsDownload};
  std::list<Admission::Grant> places;
  std::optional<ConcurrencyLimiter::Permit> lock;
  const std::uint64_t steps = 1 + prng.Below(12);
  for (std::uint64_t step = 0; step < steps; ++step) {
    const std::uint64_t action = prng.Below(16);
    if (action == 0) {
      QUORATE_TRY(request.Stall());
    } else if (action == 1) {
      request.worker->BeginDownload();
    } else if (action == 2 && !lock) {
      request.has_sent = true;
      lock.emplace(QUORATE_TRY(crowd.Lock(request)));
    } else if (action == 3) {
      request.charges.resize(request.charges.size() / 2);
      places.clear();
    } else if (action < 7 && places.size() < 2) {
      places.push_back(QUORATE_TRY(request.worker->Admit(classes[prng.Below(classes.size())])));
    } else {
      QUORATE_TRY(request.Grow(1 + prng.Below(bytes_max / steps)));
    }
  }
  return Ok();
}

TEST_F(DeadlockBreakerTest, EveryRandomRequestThatFitsAloneComesToItsEnd) {
  const Seeds seeds = ChooseSeeds(1, 200);
  double restarts = 0;
  double excesses = 0;
  for (std::uint64_t seed = seeds.first; seed < seeds.end(); ++seed) {
    SCOPED_TRACE("QUORATE_SEED=" + std::to_string(seed));
    Prng prng(seed);
    // With the larger budget, the class query_memory runs out first.
    const std::uint64_t budget = prng.OneIn(4) ? 3 * Crowd::kBudget : Crowd::kBudget;
    const std::uint64_t callers = 1 + prng.Below(20);
    const int count = 2 + static_cast<int>(prng.Below(40));
    Crowd crowd(services(), seed, budget);
    for (int i = 0; i < count; ++i) {
      const Prng own(prng.Next());
      crowd.Start(std::to_string(prng.Below(callers)),
                  [&crowd, own, budget](Crowd::Request& request) {
                    return ActAtRandom(crowd, request, own, budget / 2);
                  });
      if (prng.OneIn(10)) {
        crowd.ResumeClients();
        crowd.Settle();
      }
    }
    crowd.Finish();
    ASSERT_EQ(crowd.Count("ok"), count);
    ASSERT_EQ(crowd.Used("memory"), 0U);
    ASSERT_LE(crowd.peak(), budget + budget / 2 + Mib(64));
    restarts += crowd.restarts();
    excesses += crowd.excesses();
  }
  EXPECT_TRUE(seeds.chosen || (restarts > 0 && excesses > 0));
}

}  // namespace
}  // namespace quorate::service
