#include "archive/write/server_writer.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include "archive/contents/identity.h"
#include "archive/testing/archive_fixture.h"
#include "archive/write/listed_partitions.h"
#include "archive/write/writer_epoch.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::archive {
namespace {

// Both of its readings advance with World::PassTo().
class PassingClock final : public env::Clock {
 public:
  explicit PassingClock(const cluster::SetClock& below) : below_(below) {}

  std::chrono::nanoseconds Monotonic() const override {
    return below_.Monotonic() + below_.ahead.load();
  }
  std::chrono::microseconds WallUnix() const override { return below_.WallUnix(); }

 private:
  const cluster::SetClock& below_;
};

class ServerWriterTest : public ArchiveFixture {
 protected:
  void SetUp() override {
    ArchiveFixture::SetUp();
    ASSERT_TRUE(txn::AwaitSnapshot(meta()));
    identity_.emplace(ArchiveIdentity::Deps{.files = files_,
                                            .metadata = world_.node->metadata(),
                                            .random = world_.random,
                                            .logger = world_.logger,
                                            .cancelled = {}});
    ASSERT_TRUE(identity_.value().Check());
    writer_epoch_.emplace(WriterEpoch::Deps{.files = files_,
                                            .identity = identity_.value(),
                                            .metadata = world_.node->metadata(),
                                            .clock = clock_,
                                            .logger = world_.logger,
                                            .cancelled = {}});
    writer_.emplace(ServerWriter::Deps{.writer_epoch = writer_epoch_.value(),
                                       .metadata = world_.node->metadata(),
                                       .repositories = world_.node->repositories(),
                                       .clock = clock_,
                                       .keep = {}});
  }

  txn::TransactionManager& meta() { return world_.node->meta(); }
  ServerWriter& writer() { return writer_.value(); }

  void Observe() { EXPECT_TRUE(writer().Observe(false, identity_.value().id())); }
  // A flush may commit keys of its own.
  void WriteAll() {
    EXPECT_TRUE(Eventually([this] {
      Observe();
      return writer().Flush() && txn::AwaitSnapshot(meta()) && !writer().FindLag();
    }));
  }
  void CommitChange() {
    txn::Transaction transaction = meta().Begin({}).value();
    ASSERT_TRUE(transaction.StageKey("test/key", std::nullopt, "value"));
    ASSERT_TRUE(txn::AwaitCommit(meta(), std::move(transaction)));
  }
  void PassTenMinutes() { world_.PassTo(world_.clock.ahead.load() + std::chrono::minutes(10)); }
  std::int64_t LagInTenMinutes() {
    return writer().FindLag().value_or(std::chrono::minutes(-10)) / std::chrono::minutes(10);
  }

  PassingClock clock_{world_.clock};
  std::optional<ArchiveIdentity> identity_;
  std::optional<WriterEpoch> writer_epoch_;
  std::optional<ServerWriter> writer_;
};

TEST_F(ServerWriterTest, AChangeCountsFromItsCommitUntilItsFileIsWritten) {
  WriteAll();
  PassTenMinutes();
  WriteAll();  // An idle time does not count.
  CommitChange();
  ASSERT_TRUE(txn::AwaitSnapshot(meta()));

  PassTenMinutes();
  EXPECT_EQ(LagInTenMinutes(), 1);
  Observe();
  PassTenMinutes();
  EXPECT_EQ(LagInTenMinutes(), 2);
  WriteAll();
}

TEST_F(ServerWriterTest, AnAcknowledgedChangeCountsBeforeItIsApplied) {
  WriteAll();
  std::promise<void> released;
  const std::shared_future<void> release = released.get_future();
  for (int thread = 0; thread < 2; ++thread) {
    world_.storage.Post([release] { release.wait(); });
  }
  CommitChange();
  EXPECT_TRUE(Eventually([this] { return meta().status().in_flight > 0; }));

  // PassTenMinutes() would wait for the held storage to store the running time.
  world_.clock.ahead = world_.clock.ahead.load() + std::chrono::minutes(10);
  Observe();
  EXPECT_TRUE(writer().Flush());
  EXPECT_EQ(LagInTenMinutes(), 1);
  released.set_value();
  WriteAll();
}

TEST_F(ServerWriterTest, ADeletionReadsNoManifestTwice) {
  const PartitionId first = world_.Create("first").value()->partition();
  WriteAll();
  ListedPartitions listed;
  ASSERT_TRUE(listed.Update(files_, Now()));
  const std::vector<ManifestFileName> read = ListManifestFiles(files_).value();
  for (const ManifestFileName& name : read) {
    ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + name.path(), ""));
  }
  const PartitionId second = world_.Create("second").value()->partition();
  ASSERT_TRUE(listed.Update(files_, Now()));
  EXPECT_FALSE(listed.Contains(second));
  WriteAll();
  ASSERT_TRUE(listed.Update(files_, Now()));
  EXPECT_TRUE(listed.Contains(first) && listed.Contains(second));
}

TEST_F(ServerWriterTest, ThePositionOfADeletedRepositoryIsRemoved) {
  const std::string key = PositionKeyOf(world_.Create("a").value()->partition());
  ASSERT_TRUE(CommitKeys(meta(), {{key, ArchivedPosition().Encode()}}, {}));
  WriteAll();
  EXPECT_EQ(writer().TakeKeys(), KeyValues());
  ASSERT_TRUE(world_.Delete("a"));
  WriteAll();
  EXPECT_EQ(writer().TakeKeys(), (KeyValues{{key, std::nullopt}}));
}

TEST_F(ServerWriterTest, MoreChangesThanMemoryKeepsBringAFileWithAllKeys) {
  WriteAll();
  CommitChange();
  constexpr std::size_t kValueBytes = 60'000;
  for (std::size_t i = 0; 2 * i * kValueBytes < cluster::KeyWatch::kBytesMax + 2 * kValueBytes;
       ++i) {
    ASSERT_TRUE(
        CommitKeys(meta(), {{"test/large", std::string(kValueBytes, i % 2 == 0 ? 'a' : 'b')}}, {}));
  }
  WriteAll();
  const ServerState state = ReadContents(files_, {}).value().server;
  EXPECT_TRUE(state.last.all && state.records.contains("test/key"));
}

TEST_F(ServerWriterTest, ALeaderKnowsNothingBeforeItsFirstFile) {
  EXPECT_TRUE(writer().AwaitsFirstFile());
  Observe();
  EXPECT_TRUE(writer().AwaitsFirstFile());
  EXPECT_TRUE(writer().Flush());
  EXPECT_FALSE(writer().AwaitsFirstFile());
}

}  // namespace
}  // namespace quorate::archive
