#include "cluster/replication/checkpoint_source.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include "base/bytes.h"
#include "cluster/partition/partition.h"
#include "cluster/replication/checkpoint_client.h"
#include "cluster/rpc/calls.h"
#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "kv/testing/memory_store.h"
#include "peer/testing/memory_links.h"

namespace quorate::cluster {
namespace {

constexpr PartitionId kPartition{5};
constexpr NodeId kOne{2};
constexpr NodeId kOther{3};
constexpr NodeId kFirstReader{10};

class CheckpointSourceTest : public ::testing::Test {
 public:
  ~CheckpointSourceTest() override {
    source_.Expire(/*all=*/true);
    std::promise<void> stopped;
    partition_->Stop([&stopped] { stopped.set_value(); });
    stopped.get_future().wait();
    partition_.reset();
    EXPECT_TRUE(stores_->partition_count->WaitUntilNone(std::chrono::minutes(1)));
  }

 protected:
  CheckpointSourceTest() {
    stores_->store = std::make_unique<kv::MemoryStore>();
    stores_->states = std::make_unique<kv::GroupWriter>(*stores_->store, env_.storage.NewStrand());
    stores_->logs = std::make_unique<log::LogStore>(
        *stores_->store, env_.log.NewStrand(), log::LogStoreOptions{}, env_.logger, env_.metrics);
    const ReplicaId self{1};
    EXPECT_TRUE(Partition::Bootstrap(kPartition, self, {self}, *stores_->logs, env_.random));
    auto [done, opened] = World::Promise<Result<std::shared_ptr<Partition>>>();
    Partition::Open(
        {.id = kPartition, .storage_id = FirstStorageId(kPartition), .root = folder_.path() + "/a"},
        env_, stores_, std::move(done));
    partition_ = opened.get().value();
  }

  // Whether it may copy now. Each question is that of a new attempt.
  bool Open(NodeId from) {
    ++ticket_;
    return AskAgain(from);
  }

  // The same attempt keeps its place in the line.
  bool AskAgain(NodeId from) {
    const auto answer = source_.Answer(
        from, internal::kOpenCheckpoint,
        EncodeFields(internal::OpenCheckpointRequest{.partition = kPartition, .ticket = ticket_}));
    EXPECT_TRUE(answer) << answer.error().ToString();
    return DecodeFields<internal::OpenCheckpointResponse>(*answer)->checkpoint != 0;
  }

  const env::TemporaryFolder folder_;
  World world_{folder_.path() + "/unused", LogMode::kRaft};
  const NodeEnv env_ = world_.env();
  const std::shared_ptr<NodeStores> stores_ = std::make_shared<NodeStores>();
  std::shared_ptr<Partition> partition_;
  NodeId lost_;
  CheckpointSource source_{env_, [this](PartitionId) { return partition_; },
                           [this](NodeId node) { return node != lost_; },
                           [](NodeId node) { return node >= kFirstReader; },
                           std::chrono::seconds(0)};
  std::uint64_t ticket_ = 0;
};

TEST_F(CheckpointSourceTest, WhoLostTheAnswerAsksAgainAndKeepsNobodyWaiting) {
  EXPECT_TRUE(Open(kOne));
  EXPECT_TRUE(Open(kOne));
  EXPECT_TRUE(Open(kOne));
  EXPECT_EQ(source_.open(), 1U);
  EXPECT_TRUE(Open(kOther));
  EXPECT_EQ(source_.open(), 2U);
}

TEST_F(CheckpointSourceTest, ALostNodeKeepsItsTurnOnlyUntilAnotherNeedsIt) {
  const NodeId replacement{4};
  ASSERT_TRUE(Open(kOne));
  lost_ = kOne;
  ASSERT_TRUE(Open(kOther));
  EXPECT_EQ(source_.open(), 2U);

  EXPECT_FALSE(Open(replacement));
  EXPECT_EQ(source_.open(), 1U) << "the node that runs keeps its checkpoint";
  EXPECT_TRUE(AskAgain(replacement));
}

TEST_F(CheckpointSourceTest, ACheckpointThatNobodyClosesGivesUpItsTurn) {
  const NodeId next{4};
  ASSERT_TRUE(Open(kOne));
  ASSERT_TRUE(Open(kOther));
  std::this_thread::sleep_for(std::chrono::seconds(20));

  EXPECT_FALSE(Open(next));
  EXPECT_TRUE(AskAgain(next));
  EXPECT_EQ(source_.open(), 3U) << "a slow copy may continue";
}

TEST_F(CheckpointSourceTest, ReadReplicasTakeNoTurnOfAVoterAndHoldNothingWhileAway) {
  ASSERT_TRUE(Open(kFirstReader));
  ASSERT_TRUE(Open(kFirstReader.Next()));
  EXPECT_TRUE(Open(kOne));
  lost_ = kFirstReader;
  source_.Expire();
  EXPECT_EQ(source_.open(), 2U);
}

class CheckpointClientTest : public CheckpointSourceTest {
 protected:
  CheckpointClientTest() { copier_->SetAddress(kOne, "server"); }

  std::unique_ptr<peer::Links> StartLinks(NodeId node, const std::string& address) {
    const auto on_call = [this](const peer::Identity& from, std::string_view method,
                                const auto& request, auto answer) {
      if (is_down_) {
        ++refusals_;
        std::move(answer)(Error(Code::kUnavailable, "down"));
        return;
      }
      std::move(answer)(source_.Answer(from.node, method, request));
    };
    return network_.NewLinks(
        {.cluster = "c", .node = node, .peer_address = address, .http_address = ""},
        {.on_message = [](const auto&...) {}, .on_call = on_call, .on_change = [](auto...) {}});
  }
  CheckpointClient NewClient(const std::function<bool()>& cancelled) {
    return CheckpointClient(*copier_, *windows_, env_.clock, env_.random, kOne, cancelled, nullptr);
  }

  std::atomic<bool> is_down_ = false;
  std::atomic<int> refusals_ = 0;
  const std::shared_ptr<TransferWindows> windows_ =
      std::make_shared<TransferWindows>(env_.clock, env_.metrics);
  env::ThreadPool pool_{{.name = "network", .threads = 2}};
  peer::MemoryNetwork network_{pool_, env_.timers, env_.clock};
  const std::unique_ptr<peer::Links> server_ = StartLinks(kOne, "server");
  const std::unique_ptr<peer::Links> copier_ = StartLinks(kOther, "copier");
};

TEST_F(CheckpointClientTest, ReadsRecordsAndComparesAllRangesInOneCall) {
  const std::string large(700'000, 'v');
  std::string prefix;
  AppendBigEndian64(prefix, kPartition.value);
  kv::WriteBatch batch;
  for (const char* const key : {"~a", "~b", "~c"}) {
    batch.Put(kv::Family::kState, prefix + key, large);
  }
  ASSERT_TRUE(stores_->store->Write(std::move(batch), {}));
  const std::vector ranges(256, objects::GroupNames(git::ObjectFormat::kSha1, "", 0, 1));
  CheckpointClient client = NewClient(nullptr);
  ASSERT_TRUE(client.Open(kPartition, /*complete=*/false, CheckpointClient::kLostMax));
  std::string keys;
  for (CheckpointClient::RecordPage page; !page.last;) {
    page = client.ReadRecords().value();
    for (const auto& [key, value] : page.records) {
      keys += value == large ? key : "";
    }
  }
  EXPECT_EQ(keys, "~a~b~c");
  EXPECT_EQ(client.Compare(0, ranges).value().size(), ranges.size());
}

TEST_F(CheckpointClientTest, ACopyWaitsOnlyOnceForALostSource) {
  CheckpointClient client = NewClient(nullptr);
  ASSERT_TRUE(client.Open(kPartition, /*complete=*/false, CheckpointClient::kLostMax));
  is_down_ = true;

  EXPECT_FALSE(client.Pack(""));
  EXPECT_GT(refusals_.exchange(0), 1);
  EXPECT_FALSE(client.Pack(""));
  EXPECT_EQ(refusals_, 1);
}

TEST_F(CheckpointClientTest, ACancelledCopyGivesItsTurnBack) {
  bool cancelled = false;
  CheckpointClient client = NewClient([&] { return cancelled; });
  ASSERT_TRUE(client.Open(kPartition, /*complete=*/false, CheckpointClient::kLostMax));
  ASSERT_EQ(source_.open(), 1U);

  cancelled = true;
  client.Close();

  cancelled = false;  // Calls keep their order, so the answer to this one follows the closing.
  EXPECT_FALSE(client.Read("none", 0));
  EXPECT_EQ(source_.open(), 0U);
}

}  // namespace
}  // namespace quorate::cluster
