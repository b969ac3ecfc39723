#include "cluster/liveness/node_health.h"

#include <gtest/gtest.h>

#include <chrono>

#include "cluster/disk/volumes.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/fake_mounts.h"
#include "env/testing/manual_env.h"
#include "peer/testing/memory_links.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;
using std::chrono::seconds;

TEST(AheadOfMostTest, MostClocksAreRight) {
  EXPECT_EQ(AheadOfMost({}), seconds(0));
  EXPECT_EQ(AheadOfMost({seconds(5)}), seconds(0)) << "one against one";
  EXPECT_EQ(AheadOfMost({seconds(5), seconds(5)}), seconds(5));
  EXPECT_EQ(AheadOfMost({seconds(0), seconds(5)}), seconds(0)) << "the other one is wrong";
  EXPECT_EQ(AheadOfMost({seconds(-3), seconds(-3), seconds(0), seconds(-3)}), seconds(-3));
}

TEST(HealthReportTest, SaysWhatIsWrong) {
  EXPECT_TRUE(HealthReport().MayLead());
  const HealthReport report{.ahead = -5'200'000, .full_disk = true};
  EXPECT_FALSE(report.MayLead());
  const Conditions problems = report.Problems();
  ASSERT_EQ(problems.size(), 2U);
  EXPECT_EQ(problems[0].code + ": " + problems[0].text,
            "clock_skewed: its clock is 5.2 s behind most others");
  EXPECT_EQ(problems[1].code + ": " + problems[1].text, "disk_full: its disk is almost full");
}

TEST(NodeHealthTest, ASlowWriteOfTheLogIsNoticedBeforeItEnds) {
  env::ManualEnv env;
  env::FakeMounts mounts;
  env::FakeMetrics metrics;
  const Volumes volumes(mounts);
  const DiskGuard guard({.bytes = 0, .files = 0}, volumes, env, metrics);
  peer::MemoryNetwork network(env, env, env);
  const auto links = network.NewLinks(
      {.cluster = "c", .node = NodeId{1}, .peer_address = "a:1", .http_address = {}},
      {.on_message = [](NodeId, const std::string&) {},
       .on_call = [](const peer::Identity&, std::string_view, const std::string&, auto) {},
       .on_change = [](NodeId, bool, bool) {}});
  DiskTimes times("/data", env, metrics);
  DiskStallDetector log(times);
  const NodeHealth health({.clock = env, .log = log, .guard = guard, .links = *links});
  EXPECT_TRUE(health.Here().MayLead());
  const DiskTimes::Operation write(times, "/data/db", DiskWork::kStoreSync);
  for (int tick = 0; tick < 20; ++tick) {
    log.Tick();
  }
  EXPECT_TRUE(health.Here().slow_log);
  EXPECT_FALSE(health.Here().MayLead());
  links->Stop();
}

TEST(NodeHealthTest, ASlowAnswerCountsAndShowsNoDifferenceOfClocks) {
  env::ManualEnv env;
  env::FakeMounts mounts;
  env::FakeMetrics metrics;
  const Volumes volumes(mounts);
  const DiskGuard guard({.bytes = 0, .files = 0}, volumes, env, metrics);
  peer::MemoryNetwork network(env, env, env);
  const peer::Handlers handlers{
      .on_message = [](NodeId, const std::string&) {},
      .on_call =
          [&env](const peer::Identity&, std::string_view, const std::string&, auto answer) {
            // As if the way back took most of the time.
            const HealthReport report{.wall = (env.WallUnix() - seconds(1)).count(),
                                      .full_disk = true};
            std::move(answer)(EncodeHealth(report));
          },
      .on_change = [](NodeId, bool, bool) {}};
  const auto links = network.NewLinks({"c", NodeId{1}, 1, "a:1", ""}, handlers);
  const auto other = network.NewLinks({"c", NodeId{2}, 2, "b:1", ""}, handlers);
  links->SetAddress(NodeId{2}, "b:1");
  other->SetAddress(NodeId{1}, "a:1");
  network.SetDelay("a:1", "b:1", seconds(2));
  DiskTimes times("/data", env, metrics);
  const DiskStallDetector log(times);
  NodeHealth health({.clock = env, .log = log, .guard = guard, .links = *links});
  for (int round = 0; round < 12; ++round) {
    health.AskOthers();
    env.Advance(seconds(1));
  }
  EXPECT_TRUE(health.FullAt(NodeId{2}));
  EXPECT_EQ(health.Here().links.at(0).round_trip, seconds(4));
  EXPECT_EQ(health.table().ListClockDifferences().at(0), seconds(0));
  links->Stop();
  other->Stop();
}

}  // namespace
}  // namespace quorate::cluster
