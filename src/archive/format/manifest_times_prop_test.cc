// Servers with stops and a wrong clock write manifests. A reader must find the right one for each moment, or know that it cannot.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "archive/format/manifest_times.h"
#include "archive/format/server_records.h"
#include "base/testing/prng.h"
#include "base/testing/seeds.h"

namespace quorate::archive {
namespace {

// Times are in seconds.
class ModelServer {
 public:
  static constexpr std::int64_t kOneHour = 3600;
  static constexpr std::int64_t kOneDay = 24 * kOneHour;

  ModelServer(Prng& prng, bool brackets_steps) : prng_(prng), brackets_steps_(brackets_steps) {
    Write(/*all=*/true);
  }

  void Work(std::int64_t seconds) {
    for (const std::int64_t end = now + seconds; now < end;) {
      now += std::min(end - now, 1 + static_cast<std::int64_t>(prng_.Below(kOneHour - 100)));
      Write(/*all=*/false);
    }
  }
  // Without a stop, the clock is set while the server runs.
  void SetClock(std::int64_t ahead, std::int64_t stop) {
    now += stop + 1;
    ahead_ = ahead;
    Write(/*all=*/stop > 0 || brackets_steps_);
  }

  std::int64_t now = 1'800'000'000;
  std::vector<ManifestFileName> names;
  std::vector<std::int64_t> truth;

 private:
  void Write(bool all) {
    names.push_back(
        {.unix_micros = MicrosOfSeconds(now + ahead_), .lsn = Lsn{names.size() + 1}, .all = all});
    truth.push_back(MicrosOfSeconds(now));
  }

  Prng& prng_;
  const bool brackets_steps_;
  std::int64_t ahead_ = 0;
};

enum class Verdict : std::uint8_t { kRight, kRefused, kWrong };

// For the moment at which a file was written.
Verdict JudgeMoment(const ModelServer& server, const ManifestTimes& times, std::int64_t moment) {
  Verdict verdict = Verdict::kRight;
  for (std::size_t i = 0; i < times.files.size(); ++i) {
    const TimeSpan& span = times.files[i];
    const std::int64_t truth = server.truth[i];
    if ((span.latest <= moment) != (truth <= moment) &&
        std::abs(truth - moment) > kClockErrorUnseenMax) {
      verdict =
          std::max(verdict, span.earliest <= moment && moment < span.latest ? Verdict::kRefused
                                                                            : Verdict::kWrong);
    }
  }
  return times.FindDoubt(moment) ? Verdict::kRefused : verdict;
}

TEST(ManifestTimesPropertyTest, NoStepBackMisleadsAReader) {
  constexpr std::int64_t kH = ModelServer::kOneHour;
  constexpr std::int64_t kD = ModelServer::kOneDay;
  // No stop matches an error: docs/runbooks/restoring.md#after-a-wrong-clock names that limit.
  constexpr std::array kErrors = {2 * kH, 8 * kH, 3 * kD, 40 * kD, 3000 * kD};
  constexpr std::array kStops = {20L, 600L, 5 * kH, 14 * kH, 4 * kD, 60 * kD};
  constexpr std::array kRuns = {10L, 1000L, kH + kH / 2, 10 * kH, 4 * kD};
  const Seeds seeds = ChooseSeeds(1, 3000);
  for (std::uint64_t seed = seeds.first; seed < seeds.end(); ++seed) {
    Prng prng(seed);
    const auto any = [&prng](const auto& values) { return values[prng.Below(values.size())]; };
    const std::int64_t size = any(kErrors);
    const bool is_ahead = prng.OneIn(2);
    // The step back must show, so it does not lie in a longer stop.
    const std::int64_t stop_at_descent = prng.OneIn(2) ? 0 : 20;
    const std::int64_t stop_at_leap = prng.OneIn(2) ? 0 : any(kStops);
    const bool is_corrected = is_ahead || !prng.OneIn(4);
    // A clock that was set back counts once it has caught up, unless a leap undoes the step.
    const std::int64_t run = any(kRuns);
    const std::int64_t lasts =
        is_ahead || (is_corrected && stop_at_leap == 0) ? run : std::min(run, size / 2);

    ModelServer server(prng, prng.OneIn(2));
    const auto live = [&](std::uint64_t stops) {
      for (server.Work(any(kRuns)); stops > 0; --stops) {
        server.SetClock(0, any(kStops));
        server.Work(any(kRuns));
      }
    };
    live(prng.Below(3));
    server.SetClock(is_ahead ? size : -size, is_ahead ? stop_at_leap : stop_at_descent);
    server.Work(lasts);
    const std::size_t corrected = server.names.size();
    if (is_corrected) {
      server.SetClock(0, is_ahead ? stop_at_descent : stop_at_leap);
      live(prng.Below(3));
    }
    const ManifestTimes times =
        DateManifests(server.names, MicrosOfSeconds(server.now + any(kStops)));

    SCOPED_TRACE(fmt::format("seed {}: {} s {} for {} s, a stop of {} s at the leap", seed, size,
                             is_ahead ? "ahead" : "behind", lasts, stop_at_leap));
    for (std::size_t i = 0; i < server.truth.size();
         i += 1 + prng.Below(1 + server.truth.size() / 40)) {
      const Verdict verdict = JudgeMoment(server, times, server.truth[i]);
      ASSERT_NE(verdict, Verdict::kWrong) << "file " << i;
      if (i >= corrected && (!is_ahead || (stop_at_leap <= 20 && lasts < size))) {
        ASSERT_EQ(verdict, Verdict::kRight) << "file " << i << " follows the correction";
      }
    }
  }
}

}  // namespace
}  // namespace quorate::archive
