// Groups whose links or disks are slow. One turn of the network is one tick.
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <ostream>

#include "raft/testing/cluster.h"

namespace quorate::raft {
namespace {

struct Slowness {
  std::uint32_t round_trip = 0;
  std::uint32_t sync = 0;
  bool measured = true;

  friend void PrintTo(const Slowness& slowness, std::ostream* out) {
    *out << "Trip" << slowness.round_trip << "Sync" << slowness.sync;
  }
};

class SlowGroup final : public MachineObserver {
 public:
  static constexpr ReplicaId kFirst{1};  // Leads at the start.
  static constexpr ReplicaId kSecond{2};
  static constexpr ReplicaId kThird{3};

  explicit SlowGroup(std::uint64_t seed = 1, internal::UnsafeOptions bugs = {})
      : cluster_({.seed = seed,
                  .knows_links = true,
                  .replica = {.reads = {.wait_ticks_max = 100}, .testing = bugs}},
                 *this) {
    for (const ReplicaId id : cluster_.ids()) {
      EXPECT_TRUE(cluster_.Start(id).has_value());
    }
    cluster_.Run(kFirst, [this] { EXPECT_TRUE(cluster_.replica(kFirst)->Campaign().has_value()); });
    cluster_.Settle();
    Pass(10 + seed);
  }

  void OnCommitted(ReplicaId, const consensus::Entry&) override {}
  void OnLeading(ReplicaId, Term, Lsn) override { ++leaderships_; }
  void OnFollowing(ReplicaId, Term, ReplicaId) override {}
  void OnFenced(ReplicaId, const Error& reason) override { ADD_FAILURE() << reason.message(); }

  Cluster& cluster() { return cluster_; }
  int leaderships() const { return leaderships_; }

  void Slow(Slowness slowness) {
    slowness_ = slowness;
    cluster_.network().set_weather({.delay_turns_min = slowness.round_trip / 2});
  }

  // The leader appends all the time.
  void Pass(std::uint64_t ticks) {
    const std::uint32_t round = slowness_.measured ? slowness_.round_trip + 2 * slowness_.sync : 0;
    for (const std::uint64_t end = now_ + ticks; now_ < end; ++now_) {
      cluster_.network().Turn();
      for (const ReplicaId id : cluster_.ids()) {
        MoveDisk(id);
        cluster_.Run(id, [&] {
          cluster_.replica(id)->Tick({.round_ticks = round, .extra_read_ticks = 8 * round});
          if (now_ % 5 == 0) {
            static_cast<void>(cluster_.replica(id)->Append("entry"));
          }
        });
      }
    }
  }

  bool Reads(ReplicaId id) {
    std::optional<bool> served;
    cluster_.Run(id, [&] {
      cluster_.replica(id)->ReadBarrier([&](const Result<Lsn>& lsn) { served = lsn.has_value(); });
    });
    while (!served) {
      Pass(1);
    }
    return *served;
  }

 private:
  void MoveDisk(ReplicaId id) {
    if (slowness_.sync == 0 || !cluster_.up(id)) {
      return;
    }
    if ((now_ + id.value) % slowness_.sync == 0) {
      cluster_.disk(id).Open();
      cluster_.env().RunUntilIdle();
    }
    cluster_.disk(id).Shut();
  }

  Slowness slowness_;
  std::uint64_t now_ = 0;
  int leaderships_ = 0;
  Cluster cluster_;
};

class SlowGroupTest : public testing::TestWithParam<Slowness> {};

TEST_P(SlowGroupTest, KeepsItsLeaderAndReadsBeforeAnythingIsMeasured) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SlowGroup group(seed);
    group.Slow({.round_trip = GetParam().round_trip, .sync = GetParam().sync, .measured = false});
    EXPECT_TRUE(group.Reads(SlowGroup::kFirst)) << seed;
    EXPECT_TRUE(group.Reads(SlowGroup::kSecond)) << seed;
    group.Pass(100);
    EXPECT_TRUE(group.cluster().StatusOf(SlowGroup::kFirst).leading) << seed;
    EXPECT_EQ(group.leaderships(), 1) << seed;
  }
}

TEST_P(SlowGroupTest, AReadOutlastsTheLossOfTheLeader) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SlowGroup group(seed);
    group.Slow(GetParam());
    group.Pass(50);
    group.cluster().Crash(SlowGroup::kFirst, 0);
    EXPECT_TRUE(group.Reads(SlowGroup::kThird)) << seed;
  }
}

TEST_P(SlowGroupTest, ElectsWithoutAMeasurement) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    SlowGroup group(seed);
    group.Slow({.round_trip = GetParam().round_trip, .sync = GetParam().sync, .measured = false});
    group.cluster().Crash(SlowGroup::kFirst, 0);
    group.Pass(700);
    EXPECT_EQ(group.leaderships(), 2) << seed;
  }
}

TEST_P(SlowGroupTest, HandsOverAtTheFirstAttempt) {
  SlowGroup group;
  Cluster& cluster = group.cluster();
  group.Slow(GetParam());
  group.Pass(50);
  cluster.Run(SlowGroup::kFirst, [&] {
    EXPECT_TRUE(
        cluster.replica(SlowGroup::kFirst)->TransferLeadership(SlowGroup::kThird).has_value());
  });
  group.Pass(250);
  EXPECT_TRUE(cluster.StatusOf(SlowGroup::kThird).leading);
  EXPECT_EQ(group.leaderships(), 2);
}

INSTANTIATE_TEST_SUITE_P(Delays, SlowGroupTest,
                         testing::Values(Slowness{.round_trip = 6}, Slowness{.round_trip = 20},
                                         Slowness{.sync = 20},
                                         Slowness{.round_trip = 20, .sync = 20}),
                         testing::PrintToStringParamName());

TEST(SlowFollowerTest, ReadsDoNotWidenItsWindow) {
  SlowGroup group;
  Cluster& cluster = group.cluster();
  cluster.Settle();
  cluster.disk(SlowGroup::kThird).Shut();
  for (int i = 0; i < 100; ++i) {
    cluster.Run(SlowGroup::kFirst, [&] {
      EXPECT_TRUE(cluster.replica(SlowGroup::kFirst)->Append("entry").has_value());
    });
    cluster.Run(SlowGroup::kThird, [&] {
      cluster.replica(SlowGroup::kThird)->ReadBarrier([](const Result<Lsn>&) {});
    });
    cluster.Settle();
  }
  const log::LogStatus slow = cluster.StatusOf(SlowGroup::kThird);
  EXPECT_LE(slow.last.value - slow.durable.value, ReplicaOptions().inflight_messages_max + 1);
}

TEST(LostGroupTest, ALeaderWithoutLinksStepsDownWithinTwoTimeouts) {
  SlowGroup group;
  group.cluster().Crash(SlowGroup::kSecond, 0);
  group.cluster().Crash(SlowGroup::kThird, 0);
  group.Pass(21);
  EXPECT_FALSE(group.cluster().StatusOf(SlowGroup::kFirst).leading);
}

TEST(LostGroupTest, ALeaderStepsDownIfTheDisksOfItsFollowersHang) {
  SlowGroup group;
  group.cluster().disk(SlowGroup::kSecond).Shut();
  group.cluster().disk(SlowGroup::kThird).Shut();
  group.Pass(70);
  EXPECT_TRUE(group.Reads(SlowGroup::kFirst));
  group.Pass(70);
  EXPECT_FALSE(group.cluster().StatusOf(SlowGroup::kFirst).leading);
}

TEST(LostGroupTest, ALongOutageDoesNotDelayTheNextElection) {
  SlowGroup group;
  group.cluster().Crash(SlowGroup::kFirst, 0);
  group.cluster().Crash(SlowGroup::kSecond, 0);
  group.Pass(500);
  ASSERT_TRUE(group.cluster().Start(SlowGroup::kSecond).has_value());
  group.Pass(30);
  EXPECT_EQ(group.leaderships(), 2);
}

TEST(SlowGroupBugTest, DroppedLateAnswersFailReads) {
  SlowGroup group(1, {.drop_late_read_answers = true});
  group.Slow({.round_trip = 6});
  EXPECT_FALSE(group.Reads(SlowGroup::kSecond));
}

TEST(SlowGroupBugTest, AnswersBehindSyncsCostTheLeadership) {
  SlowGroup group(1, {.answer_behind_syncs = true, .fixed_timeouts = true});
  group.Slow({.sync = 30});
  group.Pass(70);
  EXPECT_FALSE(group.cluster().StatusOf(SlowGroup::kFirst).leading);
}

TEST(SlowGroupBugTest, FixedTimeoutsElectNoLeader) {
  SlowGroup group(1, {.fixed_timeouts = true});
  group.Slow({.round_trip = 20});
  group.cluster().Crash(SlowGroup::kFirst, 0);
  EXPECT_FALSE(group.Reads(SlowGroup::kSecond));
}

}  // namespace
}  // namespace quorate::raft
