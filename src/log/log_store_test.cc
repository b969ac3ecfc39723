#include "log/log_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "log/internal/records.h"
#include "log/testing/log_world.h"

namespace quorate::log {
namespace {

using Strings = std::vector<std::string>;
using kv::Family;

constexpr StorageId kA{7};
constexpr StorageId kB{8};
constexpr Identity kStoredIdentity{.replica = ReplicaId{1}, .incarnation = 99};

std::vector<consensus::Entry> Entries(std::uint64_t first, std::uint64_t last, std::uint64_t term,
                                      const std::string& data = "data") {
  std::vector<consensus::Entry> entries;
  for (std::uint64_t lsn = first; lsn <= last; ++lsn) {
    entries.push_back({.lsn = Lsn{lsn}, .term = Term{term}, .data = data + std::to_string(lsn)});
  }
  return entries;
}

consensus::HardState HardState(std::uint64_t term, std::uint64_t commit) {
  return {.term = Term{term}, .vote = ReplicaId{1}, .commit = Lsn{commit}};
}

class LogStoreTest : public ::testing::Test {
 protected:
  LogStoreTest() {
    EXPECT_TRUE(store().Bootstrap(kA, kStoredIdentity, "conf"));
    EXPECT_TRUE(store().Bootstrap(kB, kStoredIdentity, "conf"));
  }

  LogStore& store() { return world_.store(); }

  // Queues only; `name` appears in done_ when it is durable.
  void Queue(PersistRequest request, std::string name = "done") {
    store().Persist(std::move(request), *strand_,
                    [this, name = std::move(name)] { done_.push_back(name); });
  }
  void Persist(PersistRequest request) {
    Queue(std::move(request));
    world_.env().RunUntilIdle();
  }

  // The stored log as "6@2:data6 7@2:data7 ".
  std::string Contents(StorageId storage_id) {
    const StoredLog stored = store().Load(storage_id).value();
    std::string text;
    if (stored.last == stored.truncated.lsn) {
      return text;
    }
    const auto entries =
        store().Read(storage_id, stored.truncated.lsn.Next(), stored.last.Next(), 1 << 20).value();
    for (const consensus::Entry& entry : entries) {
      text += std::to_string(entry.lsn.value) + "@" + std::to_string(entry.term.value) + ":" +
              entry.data + " ";
    }
    return text;
  }

  // Puts `value` over what is stored, with a good checksum.
  void Overwrite(Family family, const std::string& key, std::string value) {
    kv::WriteBatch batch;
    batch.Put(family, key, std::move(value));
    ASSERT_TRUE(world_.disk().Write(std::move(batch), {.sync = true}));
  }

  LogWorld world_;
  std::unique_ptr<env::Strand> strand_ = world_.env().NewStrand();
  Strings done_;
};

TEST_F(LogStoreTest, NewPartitionIsEmptyAtTheBootstrapPosition) {
  const StoredLog stored = store().Load(kA).value();
  EXPECT_EQ(stored.identity, kStoredIdentity);
  EXPECT_EQ(stored.hard_state,
            (consensus::HardState{.term = Term{1}, .vote = {}, .commit = Lsn{5}}));
  EXPECT_EQ(stored.conf_state, "conf");
  EXPECT_EQ(stored.conf_state_lsn, Lsn{5});
  EXPECT_EQ(stored.truncated, kBootstrapPosition);
  EXPECT_EQ(stored.last, Lsn{5});

  EXPECT_EQ(store().Bootstrap(kA, kStoredIdentity, "").error().code(), Code::kAlreadyExists);
  EXPECT_EQ(store().Load(StorageId{9}).error().code(), Code::kNotFound);
  EXPECT_EQ(store().StorageIds().value(), (std::vector{kA, kB}));
}

TEST_F(LogStoreTest, PersistedEntriesAreReadBackInOrderAndWithinTheBound) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 8)});

  EXPECT_EQ(store().Read(kA, Lsn{6}, Lsn{10}, 1 << 20).value(), Entries(6, 9, 2));
  EXPECT_EQ(store().Read(kA, Lsn{7}, Lsn{9}, 1 << 20).value(), Entries(7, 8, 2));
  EXPECT_EQ(store().Read(kA, Lsn{6}, Lsn{10}, 1).value(), Entries(6, 6, 2));
  EXPECT_EQ(store().Read(kA, Lsn{6}, Lsn{10}, 6).value(), Entries(6, 7, 2));
  EXPECT_EQ(store().Read(kA, Lsn{5}, Lsn{7}, 1).error().code(), Code::kNotFound);
  EXPECT_EQ(store().Read(kA, Lsn{10}, Lsn{11}, 1).error().code(), Code::kNotFound);
  EXPECT_EQ(store().TermAt(kA, Lsn{9}).value(), Term{2});
  EXPECT_EQ(store().TermAt(kA, Lsn{5}).value(), Term{1});
  EXPECT_EQ(store().TermAt(kA, Lsn{4}).error().code(), Code::kNotFound);
  EXPECT_EQ(store().TermAt(kA, Lsn{10}).error().code(), Code::kNotFound);
  EXPECT_EQ(store().Load(kA)->hard_state, HardState(2, 8));
}

TEST_F(LogStoreTest, ALargeEntryComesBackWhole) {
  std::vector<consensus::Entry> entries = Entries(6, 7, 2);
  entries[0].data.assign(10 << 20, 'x');
  entries[0].data.back() = 'y';
  Persist({.storage_id = kA, .entries = entries, .hard_state = HardState(2, 5)});
  world_.Crash(0);

  EXPECT_EQ(store().Read(kA, Lsn{6}, Lsn{8}, 64 << 20).value(), entries);
}

TEST_F(LogStoreTest, EntriesReplaceTheStoredTailAlsoWithAShorterOne) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 5)});
  Persist({.storage_id = kA, .entries = Entries(7, 7, 3, "new"), .hard_state = HardState(3, 5)});
  EXPECT_EQ(Contents(kA), "6@2:data6 7@3:new7 ");

  world_.Crash(0);  // The next writer finds the end of the log by itself.
  Persist({.storage_id = kA, .entries = Entries(7, 8, 4, "n"), .hard_state = HardState(4, 5)});
  EXPECT_EQ(Contents(kA), "6@2:data6 7@4:n7 8@4:n8 ");
}

TEST_F(LogStoreTest, RequestsThatArriveDuringASyncShareTheNextOne) {
  constexpr std::uint64_t kPartitions = 50;
  for (std::uint64_t i = 0; i < kPartitions; ++i) {
    ASSERT_TRUE(store().Bootstrap(StorageId{100 + i}, kStoredIdentity, ""));
  }
  world_.disk().SetSyncHook([this] {
    world_.disk().SetSyncHook(nullptr);
    for (std::uint64_t i = 0; i < kPartitions; ++i) {
      Queue({.storage_id = StorageId{100 + i},
             .entries = Entries(6, 6, 1),
             .hard_state = HardState(1, 5)});
    }
  });
  const std::uint64_t before = world_.disk().syncs();
  Persist({.storage_id = kA, .entries = Entries(6, 6, 1)});

  EXPECT_EQ(world_.disk().syncs(), before + 2);
  EXPECT_EQ(done_.size(), kPartitions + 1);
}

TEST_F(LogStoreTest, CompletionComesOnlyWhenTheRequestIsDurable) {
  std::vector<std::size_t> unsynced_when_done;
  store().Persist({.storage_id = kA, .entries = Entries(6, 6, 1)}, *strand_,
                  [&] { unsynced_when_done.push_back(world_.disk().unsynced()); });
  EXPECT_TRUE(unsynced_when_done.empty());
  world_.env().RunUntilIdle();
  EXPECT_EQ(unsynced_when_done, std::vector<std::size_t>{0});
}

TEST_F(LogStoreTest, MovedCommitIsWrittenWithoutASyncAndInItsTurn) {
  const std::uint64_t syncs = world_.disk().syncs();
  Persist({.storage_id = kA, .hard_state = HardState(1, 5), .must_sync = false});
  EXPECT_EQ(world_.disk().syncs(), syncs);
  EXPECT_EQ(done_, Strings{"done"});

  done_.clear();
  Queue({.storage_id = kA, .entries = Entries(6, 6, 1)}, "entry");
  Queue({.storage_id = kA, .hard_state = HardState(1, 6), .must_sync = false}, "commit");
  Queue({.storage_id = kB, .entries = Entries(6, 6, 1)}, "other");
  world_.env().RunUntilIdle();
  EXPECT_EQ(done_, (Strings{"entry", "commit", "other"}));
  EXPECT_EQ(world_.disk().syncs(), syncs + 1);
  EXPECT_EQ(store().Load(kA)->hard_state.commit, Lsn{6});
}

TEST_F(LogStoreTest, OneBatchCarriesNoMoreThanItsBound) {
  env::ManualEnv env;
  kv::MemoryStore disk;
  env::FakeMetrics metrics;
  LogStore small(disk, env.NewStrand(), {.batch_bytes_max = 100}, world_.logger(), metrics);
  ASSERT_TRUE(small.Bootstrap(kA, kStoredIdentity, ""));
  const auto strand = env.NewStrand();
  int done = 0;
  for (std::uint64_t lsn = 6; lsn < 16; ++lsn) {
    small.Persist({.storage_id = kA, .entries = Entries(lsn, lsn, 1, std::string(60, 'x'))},
                  *strand, [&] { ++done; });
  }
  env.RunUntilIdle();
  EXPECT_EQ(done, 10);
  EXPECT_EQ(small.totals().batches, 6U);  // One of Bootstrap(), five of two entries each.
  EXPECT_EQ(small.totals().requests, 10U);
  EXPECT_EQ(metrics.Value("quorate_log_syncs_total"), 6);
  EXPECT_EQ(metrics.Value("quorate_log_batch_requests"), 10);
}

TEST_F(LogStoreTest, TruncatedPrefixIsGoneOnceAndForAll) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 9)});
  store().TruncatePrefix(kA, {.lsn = Lsn{7}, .term = Term{2}});
  store().TruncatePrefix(kA, {.lsn = Lsn{6}, .term = Term{2}});
  world_.env().RunUntilIdle();
  EXPECT_EQ(Contents(kA), "8@2:data8 9@2:data9 ");
  EXPECT_EQ(store().TermAt(kA, Lsn{7}).value(), Term{2});
  EXPECT_EQ(store().Read(kA, Lsn{7}, Lsn{9}, 1).error().code(), Code::kNotFound);

  store().TruncatePrefix(kA, {.lsn = Lsn{9}, .term = Term{2}});
  Persist({.storage_id = kA, .entries = Entries(10, 10, 2)});
  EXPECT_EQ(Contents(kA), "10@2:data10 ");
}

TEST_F(LogStoreTest, SizesOfEntriesAreToldWithoutReadingThem) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 9)});
  store().TruncatePrefix(kA, {.lsn = Lsn{6}, .term = Term{2}});
  world_.env().RunUntilIdle();
  std::vector<std::size_t> sizes;
  const auto note = [&sizes](std::size_t bytes, std::string_view) { sizes.push_back(bytes); };

  EXPECT_TRUE(store().ForEachSize(kA, Lsn{7}, Lsn{10}, note));

  ASSERT_EQ(sizes.size(), 3u);
  EXPECT_GT(sizes[0], std::string("data7").size());
  EXPECT_EQ(sizes[0], sizes[2]);
  EXPECT_TRUE(store().ForEachSize(kA, Lsn{10}, Lsn{10}, note)) << "of nothing";
  EXPECT_EQ(store().ForEachSize(kA, Lsn{6}, Lsn{10}, note).error().code(), Code::kNotFound);
  EXPECT_EQ(store().ForEachSize(kA, Lsn{9}, Lsn{11}, note).error().code(), Code::kNotFound);
}

TEST_F(LogStoreTest, UnsyncedTruncationAndConfigurationMayBeLostButNothingElse) {
  Persist({.storage_id = kA, .entries = Entries(6, 7, 1), .hard_state = HardState(1, 7)});
  store().TruncatePrefix(kA, {.lsn = Lsn{6}, .term = Term{1}});
  store().SaveConfState(kA, {.term = Term{1}, .vote = {}, .commit = Lsn{7}}, "later", Lsn{7});
  world_.env().RunUntilIdle();
  EXPECT_EQ(store().Load(kA)->conf_state, "later");
  EXPECT_EQ(store().Load(kA)->conf_state_lsn, Lsn{7});

  world_.Crash(0);
  EXPECT_EQ(store().Load(kA)->conf_state, "conf");
  EXPECT_EQ(Contents(kA), "6@1:data6 7@1:data7 ");
}

TEST_F(LogStoreTest, CheckpointReplacesTheLogTogetherWithTheData) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 6)});
  PersistRequest install{
      .storage_id = kA,
      .checkpoint = InstalledCheckpoint{.position = {Lsn{20}, Term{3}}, .conf_state = "new"},
      .entries = Entries(21, 21, 3),
      .hard_state = HardState(3, 20)};
  install.with.Put(Family::kState, "state", "switched");
  Queue(std::move(install));
  world_.disk().SetSyncHook([this] { EXPECT_EQ(world_.disk().unsynced(), 1U); });
  world_.env().RunUntilIdle();

  EXPECT_EQ(Contents(kA), "21@3:data21 ");
  const StoredLog stored = store().Load(kA).value();
  EXPECT_EQ(stored.truncated, (Position{Lsn{20}, Term{3}}));
  EXPECT_EQ(stored.conf_state, "new");
  EXPECT_EQ(world_.disk().Get(Family::kState, "state").value(), "switched");
}

TEST_F(LogStoreTest, DestroyedPartitionLeavesOnlyATombstone) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 6)});
  done_.clear();
  Queue({.storage_id = kA, .entries = Entries(10, 10, 2)}, "of the destroyed");
  Queue({.storage_id = kB, .entries = Entries(6, 6, 1)}, "of the other");
  ASSERT_TRUE(store().Destroy(kA));
  ASSERT_TRUE(store().Destroy(kA));
  Queue({.storage_id = kA, .entries = Entries(10, 10, 2)}, "too late");
  world_.env().RunUntilIdle();

  EXPECT_EQ(done_, Strings{"of the other"});
  EXPECT_EQ(store().Load(kA).error().code(), Code::kNotFound);
  EXPECT_EQ(store().StorageIds().value(), std::vector{kB});
  EXPECT_EQ(store().FindTombstone(kA).value(), ReplicaId{1});
  EXPECT_EQ(store().FindTombstone(kB).value(), std::nullopt);
  EXPECT_EQ(store().Read(kA, Lsn{6}, Lsn{7}, 1).error().code(), Code::kNotFound);
  EXPECT_EQ(store().Bootstrap(kA, kStoredIdentity, "").error().code(), Code::kAlreadyExists);
  EXPECT_EQ(store().Destroy(StorageId{9}).error().code(), Code::kNotFound);
}

TEST_F(LogStoreTest, ANewerReplicaMayBeInstalledOnceAfterATombstone) {
  ASSERT_TRUE(store().Destroy(kA));
  ASSERT_TRUE(store().Install(kA, {.replica = ReplicaId{2}, .incarnation = 5}, {}, {}, ""));
  const StoredLog stored = store().Load(kA).value();
  EXPECT_EQ(stored.identity.replica, ReplicaId{2});
  EXPECT_EQ(stored.last, Lsn{0});
  EXPECT_EQ(stored.conf_state, "");
  EXPECT_EQ(store().Install(kA, {.replica = ReplicaId{3}}, {}, {}, "").error().code(),
            Code::kAlreadyExists);
}

TEST_F(LogStoreTest, LoadFindsRecordsThatContradictOneAnother) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 9)});
  const auto entry_value = [](std::uint64_t lsn, std::uint64_t term) {
    const std::string key = internal::EntryKey(kA, Lsn{lsn});
    return internal::EncodeEntry(key, {.lsn = Lsn{lsn}, .term = Term{term}, .data = "data"});
  };
  const auto load_error = [this] { return store().Load(kA).error(); };
  const std::string hard_state_key = internal::RecordKey(kA, internal::RecordKind::kHardState);

  Overwrite(Family::kRaft, hard_state_key,
            internal::EncodeHardState(hard_state_key, HardState(2, 10)));
  EXPECT_THAT(load_error().message(), testing::HasSubstr("committed beyond the last entry"));
  Overwrite(Family::kRaft, hard_state_key,
            internal::EncodeHardState(hard_state_key, HardState(1, 9)));
  EXPECT_THAT(load_error().message(), testing::HasSubstr("current term below"));
  Overwrite(Family::kLog, internal::EntryKey(kA, Lsn{8}), entry_value(8, 1));
  EXPECT_THAT(load_error().message(), testing::HasSubstr("terms fall"));
  Overwrite(Family::kLog, internal::EntryKey(kA, Lsn{8}), entry_value(7, 2));
  EXPECT_THAT(load_error().message(), testing::HasSubstr("checksum mismatch"));  // Misplaced.
  Overwrite(Family::kLog, internal::EntryKey(kA, Lsn{8}), entry_value(8, 2));

  kv::WriteBatch batch;
  batch.Delete(Family::kLog, internal::EntryKey(kA, Lsn{7}));
  ASSERT_TRUE(world_.disk().Write(std::move(batch), {.sync = true}));
  EXPECT_THAT(load_error().message(), testing::HasSubstr("gap in the log"));
  EXPECT_EQ(store().Read(kA, Lsn{7}, Lsn{10}, 1 << 20).error().code(), Code::kCorruption);
}

TEST_F(LogStoreTest, LoadReadsOnlyWhatTheStateMachineNeeds) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 5)});
  const SettledState state{.applied = {.lsn = Lsn{8}, .term = Term{2}}, .durable = Lsn{7}};
  std::string seen;
  const auto see = [&seen](const consensus::Entry& entry) {
    seen += entry.data + " ";
    return Ok();
  };
  for (const std::uint64_t lsn : {6U, 7U}) {  // They are applied and durable.
    world_.disk().Damage(Family::kLog, internal::EntryKey(kA, Lsn{lsn}), "damaged");
  }

  EXPECT_EQ(store().Load(kA).error().code(), Code::kCorruption);
  const StoredLog stored = store().Load(kA, state, see).value();
  EXPECT_EQ(seen, "data8 data9 ");
  EXPECT_EQ(stored.last, Lsn{9});
  EXPECT_EQ(stored.last_term, Term{2});
  EXPECT_TRUE(store().CheckContinues(kA, stored, state.applied));

  world_.disk().Damage(Family::kLog, internal::EntryKey(kA, Lsn{8}), "damaged");
  EXPECT_EQ(store().Load(kA, state).error().code(), Code::kCorruption);
}

// An election needs the term of the last entry. The applied position has it.
TEST_F(LogStoreTest, ADamagedLastEntryThatIsSettledHarmsNobody) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 5)});
  world_.disk().Damage(Family::kLog, internal::EntryKey(kA, Lsn{9}), "damaged");
  const SettledState state{.applied = {.lsn = Lsn{9}, .term = Term{2}}, .durable = Lsn{9}};

  const StoredLog stored = store().Load(kA, state).value();

  EXPECT_EQ(stored.last, Lsn{9});
  EXPECT_EQ(stored.last_term, Term{2});
  EXPECT_TRUE(store().CheckContinues(kA, stored, state.applied));
}

TEST_F(LogStoreTest, AnAppliedEntryThatIsMissingIsDamage) {
  Persist({.storage_id = kA, .entries = Entries(6, 9, 2), .hard_state = HardState(2, 5)});
  const SettledState state{.applied = {.lsn = Lsn{12}, .term = Term{2}}, .durable = Lsn{12}};
  EXPECT_EQ(store().Load(kA, state).error().code(), Code::kCorruption);
}

TEST_F(LogStoreTest, EveryFlippedBitIsFound) {
  Persist({.storage_id = kA, .entries = Entries(6, 6, 2), .hard_state = HardState(2, 6)});
  for (const auto& [family, key] :
       {std::pair(Family::kLog, internal::EntryKey(kA, Lsn{6})),
        std::pair(Family::kRaft, internal::RecordKey(kA, internal::RecordKind::kHardState)),
        std::pair(Family::kRaft, internal::RecordKey(kA, internal::RecordKind::kTruncated))}) {
    const std::string good = world_.disk().Get(family, key).value().value();
    for (std::size_t bit = 0; bit < good.size() * 8; ++bit) {
      std::string bad = good;
      bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << (bit % 8)));
      world_.disk().Damage(family, key, bad);
      ASSERT_EQ(store().Load(kA).error().code(), Code::kCorruption) << bit;
    }
    world_.disk().Damage(family, key, good);
    ASSERT_TRUE(store().Load(kA));
  }
}

TEST_F(LogStoreTest, FailedWriteIsReportedOnceAndNothingFollows) {
  world_.disk().FailNextSync();
  Queue({.storage_id = kA, .entries = Entries(6, 6, 1)}, "first");
  world_.env().RunUntilIdle();
  Queue({.storage_id = kA, .entries = Entries(7, 7, 1)}, "second");
  world_.env().RunUntilIdle();
  EXPECT_EQ(world_.fatal(), Strings{"sync: injected failure"});
  EXPECT_EQ(done_, Strings{});
  EXPECT_EQ(world_.logger().Count("log write failed"), 1);

  world_.Crash(0);
  Queue({.storage_id = kA, .entries = Entries(6, 6, 1)}, "after the restart");
  world_.env().RunUntilIdle();
  EXPECT_EQ(done_, Strings{"after the restart"});
}

TEST_F(LogStoreTest, FullDiskEndsTheProcessToo) {
  world_.disk().SetDiskFull(true);
  Queue({.storage_id = kA, .entries = Entries(6, 6, 1)}, "first");
  world_.env().RunUntilIdle();
  EXPECT_EQ(world_.fatal().size(), 1U);
  EXPECT_EQ(done_, Strings{});
}

TEST(LogStoreDeathTest, WithoutAHandlerTheProcessExitsWithOneLine) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  EXPECT_EXIT(
      {
        env::ManualEnv env;
        env::NullLogger logger;
        env::FakeMetrics metrics;
        kv::MemoryStore disk;
        LogStore store(disk, env.NewStrand(), {}, logger, metrics);
        disk.FailNextSync();
        static_cast<void>(store.Bootstrap(kA, kStoredIdentity, ""));
      },
      testing::ExitedWithCode(1),
      "^quorate: cannot write the log, stopping: sync: injected failure\n$");
}

// A MemoryStore that counts range deletes and can have a damaged block with one key.
class TombstoneCounter final : public kv::Store {
 public:
  Result<std::optional<std::string>> Get(Family family, std::string_view key) const override {
    if (key == damaged) {
      return Error(Code::kCorruption, "block checksum mismatch");
    }
    return store_.Get(family, key);
  }
  std::unique_ptr<kv::Iterator> NewIterator(Family family, std::string_view lower,
                                            std::string_view upper) const override {
    return store_.NewIterator(family, lower, upper);
  }
  std::shared_ptr<const kv::Snapshot> TakeSnapshot() const override {
    return store_.TakeSnapshot();
  }
  Status Write(kv::WriteBatch batch, kv::WriteOptions options) override {
    for (const kv::WriteBatch::Change& change : batch.changes()) {
      range_deletes += change.kind == kv::WriteBatch::Kind::kDeleteRange ? 1 : 0;
    }
    return store_.Write(std::move(batch), options);
  }

  int range_deletes = 0;
  std::string damaged;

 private:
  kv::MemoryStore store_;
};

class LogStoreTombstonesTest : public ::testing::Test {
 protected:
  LogStoreTombstonesTest() {
    EXPECT_TRUE(store_->Bootstrap(kA, kStoredIdentity, ""));
    for (std::uint64_t lsn = 6; lsn < 100; ++lsn) {
      Persist(Entries(lsn, lsn, 1));
    }
  }

  void Persist(std::vector<consensus::Entry> entries) {
    store_->Persist({.storage_id = kA, .entries = std::move(entries)}, *strand_, [] {});
    env_.RunUntilIdle();
  }
  void Truncate(std::uint64_t lsn) {
    store_->TruncatePrefix(kA, {.lsn = Lsn{lsn}, .term = Term{1}});
    env_.RunUntilIdle();
  }
  std::unique_ptr<LogStore> NewStore() {
    return std::make_unique<LogStore>(disk_, env_.NewStrand(), LogStoreOptions{}, logger_,
                                      metrics_);
  }

  env::ManualEnv env_;
  env::NullLogger logger_;
  env::FakeMetrics metrics_;
  TombstoneCounter disk_;
  std::unique_ptr<env::Strand> strand_ = env_.NewStrand();
  std::unique_ptr<LogStore> store_ = NewStore();
};

TEST_F(LogStoreTombstonesTest, AppendingAtTheEndDeletesNothing) {
  EXPECT_EQ(disk_.range_deletes, 0);

  Persist(Entries(50, 60, 2));
  EXPECT_EQ(disk_.range_deletes, 1);
}

TEST_F(LogStoreTombstonesTest, AFewEntriesAreCutWithoutARangeDelete) {
  Truncate(20);
  EXPECT_EQ(disk_.range_deletes, 0);
  EXPECT_EQ(store_->Read(kA, Lsn{20}, Lsn{21}, 1).error().code(), Code::kNotFound);
  EXPECT_TRUE(store_->Read(kA, Lsn{21}, Lsn{22}, 1));

  Truncate(99);
  EXPECT_EQ(disk_.range_deletes, 1);
  EXPECT_EQ(store_->Load(kA)->last, Lsn{99});
}

// The writer searches for the end of the log at the first request of a partition.
TEST_F(LogStoreTombstonesTest, AppendsToALogWithADamagedBlock) {
  store_.reset();
  disk_.damaged = internal::EntryKey(kA, Lsn{12});
  store_ = NewStore();

  Persist(Entries(100, 100, 1));  // Or the process ends.

  EXPECT_TRUE(store_->Read(kA, Lsn{100}, Lsn{101}, 1));
}

}  // namespace
}  // namespace quorate::log
