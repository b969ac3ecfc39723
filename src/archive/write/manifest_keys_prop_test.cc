// Three nodes change keys and repositories, hand over the catalog and restart. What they derive from the changes must equal
// a reading of all keys.
#include <gtest/gtest.h>

#include <array>
#include <filesystem>

#include "archive/contents/awaited.h"
#include "archive/contents/contents.h"
#include "archive/contents/restore_test_index.h"
#include "archive/storage/folder.h"
#include "archive/write/listed_partitions.h"
#include "archive/write/server_writer.h"
#include "base/testing/prng.h"
#include "base/testing/seeds.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::archive {
namespace {

// What an Archiver and a RestoreTester keep of the meta partition.
struct KeyFollowers {
  KeyFollowers(cluster::World& world, ArchiveFiles& files)
      : identity({files, world.node->metadata(), world.random, world.logger, {}}),
        writer_epoch({files, identity, world.node->metadata(), world.clock, world.logger, {}}),
        writer({writer_epoch, world.node->metadata(), world.node->repositories(), world.clock, {}}),
        restore_tests(world.node->metadata()) {}

  ArchiveIdentity identity;
  WriterEpoch writer_epoch;
  ServerWriter writer;
  RestoreTestIndex restore_tests;
};

class ManifestKeysPropTest : public cluster::ClusterTest,
                             public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  void SetUp() override {
    std::filesystem::create_directory(files_.address());
    Replicate("first");
    for (std::size_t i = 0; i < followers_.size(); ++i) {
      Follow(i);
    }
    archive_ = followers_[0]->identity.id();
  }
  void Follow(std::size_t i) {
    followers_[i] = std::make_unique<KeyFollowers>(*nodes_[i], files_);
    ASSERT_TRUE(Eventually([&] { return followers_[i]->identity.Check().has_value(); }));
  }
  // It has applied all that is committed.
  std::size_t AwaitLeader() {
    std::size_t i = 0;
    EXPECT_TRUE(Eventually([&] {
      for (i = 0; i < nodes_.size(); ++i) {
        if (txn::TransactionManager& meta = nodes_[i]->node->meta();
            meta.status().leading && txn::AwaitSnapshot(meta)) {
          return true;
        }
      }
      return false;
    }));
    return i % nodes_.size();
  }
  std::string Draw(const std::string& prefix, std::uint64_t count) {
    return prefix + std::to_string(prng_.Below(count));
  }

  // A change that is refused or interrupted is as good as any other.
  void ChangeSomething() {
    cluster::World& world = *nodes_[AwaitLeader()];
    const auto all = world.node->repositories().List().value();
    const std::uint64_t kind = prng_.Below(12);
    if (kind < 2 || all.empty()) {
      static_cast<void>(world.Create(Draw("r", 8)));
      return;
    }
    const cluster::RepositoryDescription& one = all[prng_.Below(all.size())];
    if (kind == 2) {
      static_cast<void>(world.Delete(one.name));
    } else if (kind == 3) {
      static_cast<void>(world.Rename(one.partition, Draw("r", 8), /*reuses_name=*/true));
    } else if (kind < 6) {
      Configure(world, one.name);
    } else {
      const auto [key, value] = DrawKey(one.partition);
      static_cast<void>(CommitKeys(
          world.node->meta(), {{key, prng_.OneIn(3) ? std::nullopt : std::optional(value)}}, {}));
    }
  }
  void Configure(cluster::World& world, const std::string& name) {
    if (const auto found = world.Find(name)) {
      const std::string value = Draw("v", 1000);
      static_cast<void>(
          txn::RunTransaction((*found)->transactions(), {}, [&](txn::Transaction& transaction) {
            return transaction.StageConfig((*found)->id(), "a.b", std::nullopt, {value});
          }));
    }
  }
  std::pair<std::string, std::string> DrawKey(PartitionId partition) {
    const std::string archive = prng_.OneIn(4) ? "other" : archive_;
    const std::uint64_t number = prng_.Below(4);
    switch (prng_.Below(6)) {
      case 0:
        return {AwaitedKeyOf(partition), Awaited{.cluster = "c", .lsn = Lsn{number}}.Encode()};
      case 1:
        return {Draw("test/ %", 3), std::string(number, '-')};
      case 2:
      case 3:
        return {PositionKeyOf(partition), ArchivedPosition{.archive = archive,
                                                           .segment = {.range = {Lsn{}, Lsn{1}}},
                                                           .transaction_id = std::to_string(number)}
                                              .Encode()};
      default:
        return {RestoreTestKeyOf(partition),
                RestoreTestRecord{.archive = archive,
                                  .state = static_cast<RestoreTestRecord::State>(number),
                                  .since = -static_cast<std::int64_t>(prng_.Below(100))}
                    .Encode()};
    }
  }
  void Disturb(bool restarts) {
    const std::size_t leader = AwaitLeader();
    if (restarts) {
      followers_[leader].reset();
      nodes_[leader]->Close();
      Start(*nodes_[leader]);
      Follow(leader);
    } else {
      const NodeId next = nodes_[(leader + 1 + prng_.Below(2)) % 3]->node->id();
      static_cast<void>(nodes_[leader]->node->admin().TransferLeadership(kMetaPartition, next));
    }
  }

  ServerRecords ReadAllKeys(cluster::Node& node) const {
    const txn::Snapshot meta = node.meta().LocalSnapshot().value();
    ServerRecords records;
    EXPECT_TRUE(meta.ForEachKey("", [&records](std::string_view key, std::string_view value) {
      return !IsManifestKey(key) || records.emplace(key, value).second;
    }));
    const auto all = node.repositories().List().value();
    for (const cluster::RepositoryDescription& one : all) {
      const auto overdue = FindFirstChanges(node.metadata(), node.repositories(), one.partition,
                                            node.wall_clock().Now().count())
                               .overdue;
      if (overdue && !FindPosition(meta, one.partition, archive_).value()) {
        records.emplace(AwaitedKeyOf(one.partition), overdue->Encode());
      }
    }
    return records;
  }
  // False: the cluster has changed meanwhile, so nothing was compared.
  bool WriteAndCompare() {
    const std::size_t leader = AwaitLeader();
    cluster::Node& node = *nodes_[leader]->node;
    ServerWriter& writer = followers_[leader]->writer;
    KeyValues keys = writer.TakeKeys();
    keys["test/round"] = std::to_string(++rounds_);
    if (!CommitKeys(node.meta(), keys, {})) {
      return false;
    }
    const Lsn lsn = node.meta().LocalSnapshot()->lsn();
    const ServerRecords expected = ReadAllKeys(node);
    if (!HasPublishedAll(node) || !writer.Observe(false, archive_) || !writer.Flush()) {
      return false;
    }
    const auto state = LoadServerState(files_, ListManifestFiles(files_).value(), kLatest);
    if (!state || state->last.lsn != lsn || ReadAllKeys(node) != expected) {
      return false;
    }
    EXPECT_TRUE(state->damage.empty());
    EXPECT_EQ(Difference(state->records, expected), RecordChanges());
    CompareListed(expected, node.wall_clock().Now().count());
    CompareRestoreTests(node, followers_[leader]->restore_tests);
    incremental_ += state->last.all ? 0 : 1;
    return true;
  }
  // The status of a replica follows its store by a moment.
  static bool HasPublishedAll(const cluster::Node& node) {
    return std::ranges::all_of(node.repositories().ListOpen(), [&node](const auto& open) {
      const auto stored = node.repositories().ReadStored(open.first);
      return !stored || stored->snapshot.lsn() == open.second;
    });
  }
  void CompareListed(const ServerRecords& records, std::int64_t now) {
    ASSERT_TRUE(listed_.Update(files_, now));
    for (const auto& [key, value] : records) {
      if (const auto repository = ParseRepository(key, value).value()) {
        EXPECT_TRUE(listed_.Contains(repository->partition)) << key;
      }
    }
  }
  void CompareRestoreTests(cluster::Node& node, RestoreTestIndex& index) const {
    const txn::Snapshot meta = node.meta().LocalSnapshot().value();
    RestoreTestSummary expected;
    const auto catalog = cluster::ReadCatalog(meta).value();
    for (const auto& [name, one] : catalog) {
      if (one.state == cluster::CatalogRecord::State::kDeleting) {
        continue;
      }
      const RestoreTestRecord record =
          FindRestoreTest(meta, one.partition, archive_).value().value_or(RestoreTestRecord());
      expected.oldest = std::max(expected.oldest, std::chrono::seconds(-record.since));
      expected.pending += record.state == RestoreTestRecord::State::kPending ? 1U : 0U;
      if (record.state == RestoreTestRecord::State::kFailed) {
        expected.failing.emplace_back(name, record.reason);
      }
    }
    const RestoreTestSummary summary = index.Summarize({}).value();
    if (const auto after = txn::AwaitSnapshot(node.meta()); after && after->lsn() == meta.lsn()) {
      EXPECT_EQ(summary.oldest, expected.oldest);
      EXPECT_EQ(summary.pending, expected.pending);
      EXPECT_EQ(summary.failing, expected.failing);
    }
  }

  Prng prng_{GetParam()};
  env::PosixFileSystem disk_;
  ArchiveFiles files_{std::make_unique<Folder>(folder_.path() + "/archive", disk_)};
  std::string archive_;
  std::array<std::unique_ptr<KeyFollowers>, 3> followers_;
  ListedPartitions listed_;
  int rounds_ = 0;
  int incremental_ = 0;
};

TEST_P(ManifestKeysPropTest, TheChangesAddUpToAllKeys) {
  for (int step = 1; step <= 120 && !HasFailure(); ++step) {
    SCOPED_TRACE(::testing::Message() << "seed " << GetParam() << ", step " << step);
    ChangeSomething();
    // A file that is noted here may be lost in a restart, or written in a later term.
    const std::size_t any = prng_.Below(3);
    EXPECT_TRUE(followers_[any]->writer.Observe(false, archive_));
    if (step % 25 == 0) {
      Disturb(/*restarts=*/step == 50);
    }
    for (const auto& world : nodes_) {  // First changes become overdue.
      world->clock.ahead = step * std::chrono::milliseconds(400);
    }
    if (prng_.OneIn(2)) {
      ASSERT_TRUE(Eventually([this] { return WriteAndCompare(); }));
    }
  }
  EXPECT_GT(incremental_, 20);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ManifestKeysPropTest,
                         ::testing::Range(ChooseSeeds(1, 2).first, ChooseSeeds(1, 2).end()));

}  // namespace
}  // namespace quorate::archive
