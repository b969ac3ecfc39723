#include "cluster/replication/replica_switch.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <utility>

#include "log/testing/log_world.h"

namespace quorate::cluster {
namespace {

// The old replica has voted in term 7, and has the entries 11 to 25 of that term. It has applied 20.
class ReplicaSwitchTest : public ::testing::Test {
 protected:
  static constexpr PartitionId kPartition{5};
  static constexpr Term kTerm{7};
  static constexpr ReplicaId kSelf{2};
  static constexpr ReplicaId kLeader{3};

  void SetUp() override {
    ASSERT_TRUE(records_.Load());
    const consensus::HardState hard{.term = kTerm, .vote = kLeader, .commit = Lsn{10}};
    ASSERT_TRUE(world_.store().Install(FirstStorageId(kPartition),
                                       {.replica = kSelf, .incarnation = 1}, hard,
                                       {.lsn = Lsn{10}, .term = kTerm}, "members"));
    log::PersistRequest request{.storage_id = FirstStorageId(kPartition), .hard_state = hard};
    request.hard_state->commit = Lsn{20};
    for (std::uint64_t lsn = 11; lsn <= 25; ++lsn) {
      request.entries.push_back({.lsn = Lsn{lsn}, .term = kTerm, .data = ""});
    }
    world_.Run(world_.writer(),
               [&] { world_.store().Persist(std::move(request), world_.writer(), [] {}); });
  }

  Status Switch(OldReplica old, Lsn copied, Term term = kTerm) {
    return SwitchReplica(
        {.partition = kPartition,
         .storage_id = records_.StorageIdOfNextCopy(kPartition),
         .replica = kSelf,
         .state = {.position = {.lsn = copied, .term = term}, .conf_state = "members"},
         .old = old,
         .old_applied = Lsn{20}},
        world_.store(), records_, world_.env());
  }

  log::StoredReplica InUse() {
    return world_.store().FindReplica(records_.StoredAs(kPartition)).value();
  }

  log::LogWorld world_;
  LocalRecords records_{world_.disk()};
};

TEST_F(ReplicaSwitchTest, ASoundReplicaRefusesAnOlderCopy) {
  EXPECT_EQ(Switch(OldReplica::kSound, Lsn{15}).error().code(), Code::kConflict);
  EXPECT_EQ(records_.StoredAs(kPartition), FirstStorageId(kPartition));
}

TEST_F(ReplicaSwitchTest, AVoteThatCannotBeReadIsNotForgotten) {
  for (auto it = world_.disk().NewIterator(kv::Family::kRaft, "", "\xff"); it->Valid();
       it->Next()) {
    world_.disk().Damage(kv::Family::kRaft, it->key(), "rot");
  }

  EXPECT_FALSE(Switch(OldReplica::kSound, Lsn{30}));
  EXPECT_EQ(records_.StoredAs(kPartition), FirstStorageId(kPartition));
}

TEST_F(ReplicaSwitchTest, ADamagedReplicaKeepsWhatItHasAcknowledged) {
  ASSERT_TRUE(Switch(OldReplica::kDamaged, Lsn{15}));

  EXPECT_NE(records_.StoredAs(kPartition), FirstStorageId(kPartition));
  EXPECT_EQ(InUse().last, Lsn{25});
  EXPECT_EQ(InUse().hard_state.commit, Lsn{20});
}

TEST_F(ReplicaSwitchTest, AForeignReplicaKeepsOnlyItsVoteWhileTheLeaderIsBehind) {
  ASSERT_TRUE(Switch(OldReplica::kForeign, Lsn{19}));

  EXPECT_EQ(InUse().last, Lsn{19});
  EXPECT_EQ(InUse().hard_state,
            (consensus::HardState{.term = kTerm, .vote = kLeader, .commit = Lsn{19}}));
}

TEST_F(ReplicaSwitchTest, AForeignReplicaRefusesTheCopyOfADeposedLeader) {
  EXPECT_EQ(Switch(OldReplica::kForeign, Lsn{19}, Term{6}).error().code(), Code::kConflict);
  EXPECT_EQ(records_.StoredAs(kPartition), FirstStorageId(kPartition));
}

TEST_F(ReplicaSwitchTest, AForeignReplicaKeepsWhatALeaderThatCaughtUpMayCountOn) {
  ASSERT_TRUE(Switch(OldReplica::kForeign, Lsn{20}));

  EXPECT_NE(records_.StoredAs(kPartition), FirstStorageId(kPartition));
  EXPECT_EQ(InUse().last, Lsn{25});
}

}  // namespace
}  // namespace quorate::cluster
