// Which members get the packs of a transaction, when, and with which bytes.
#include "cluster/partition/group_link.h"

#include <gtest/gtest.h>

#include "cluster/common/replica_ids.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/testing/held_calls.h"
#include "cluster/transfer/transfer_windows.h"
#include "env/posix/child.h"
#include "env/posix/file_system.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"
#include "env/testing/temporary_folder.h"
#include "objects/object_store.h"

namespace quorate::cluster {
namespace {

class GroupLinkTest : public ::testing::Test {
 protected:
  static ReplicaId On(std::uint64_t node) { return NewReplicaId(NodeId{node}, Lsn{1}); }

  // The digest depends only on the size.
  void Share(std::size_t size) {
    const Sha256Digest digest = Sha256(std::to_string(size));
    const std::string staged = folder_.path() + "/staged/";
    ASSERT_TRUE(files_.CreateDirectories(staged));
    ASSERT_TRUE(files_.WriteFile(staged + digest.ToHex() + ".pack", std::string(size, 'p')));
    ASSERT_TRUE(files_.WriteFile(staged + digest.ToHex() + ".idx", "index"));
    link_.Share({{.digest = digest, .size = size, .inline_bytes = ""}},
                [this](const Status& shared) { outcome_ += shared ? "shared" : "failed"; });
  }
  void AnswerFirst(const Result<std::string>& answer) { links_.TakeFirst().done(answer); }
  std::vector<internal::TransferFile> LastFiles() const {
    return DecodeFields<internal::PackOrder>(links_.calls.back().request)
        .value_or(internal::PackOrder())
        .files;
  }

  const env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  env::PosixChildLauncher children_;
  env::ManualEnv env_;
  env::FakeMetrics metrics_;
  const std::unique_ptr<objects::ObjectStore> store_ =
      objects::ObjectStore::Open(folder_.path(), git::ObjectFormat::kSha1, files_, children_, env_,
                                 {})
          .value();
  const std::shared_ptr<TransferWindows> windows_ =
      std::make_shared<TransferWindows>(env_, metrics_);
  HeldCalls links_;
  GroupLink::Members members_{
      .leader = On(1), .voters = {On(1), On(2), On(3)}, .learners = {On(4)}};
  GroupLink link_{
      PartitionId{5},
      On(1),
      links_,
      *windows_,
      [this](Callback<const objects::ObjectStore*> task) { std::move(task)(store_.get()); },
      [this] { return members_; },
      nullptr,
      [](std::string_view) {}};
  std::string outcome_;
};

TEST_F(GroupLinkTest, AnOrderCarriesAPackOfAMegabyteButOnlyOnce) {
  Share(1 << 20);
  EXPECT_EQ(links_.calls.back().channel, peer::Channel::kBulk);
  EXPECT_EQ(LastFiles().at(0).head.size(), 1U << 20);
  EXPECT_EQ(LastFiles().at(1).head, "index");
  EXPECT_EQ(LastFiles().at(1).size, 5U);
  Share(1 << 20);
  EXPECT_EQ(LastFiles().at(0).head.size(), 0U);
  Share(3 << 20);
  EXPECT_EQ(LastFiles().at(0).head.size(), TransferWindows::kPieceBytes);
}

TEST_F(GroupLinkTest, AVoterThatDoesNotAnswerGetsNoMoreHeads) {
  for (std::size_t i = 0; i < 4; ++i) {
    Share((2 << 20) + i);
    EXPECT_EQ(LastFiles().at(0).head.empty(), i == 3);
  }
  links_.calls.clear();
  Share((2 << 20) + 4);
  EXPECT_FALSE(LastFiles().at(0).head.empty());
}

TEST_F(GroupLinkTest, ALearnerIsAskedAfterTheMajorityAndIsNotAwaited) {
  Share(1000);
  ASSERT_EQ(links_.calls.size(), 2U);
  AnswerFirst(std::string());
  EXPECT_EQ(outcome_, "shared");
  EXPECT_EQ(links_.calls.back().to, NodeId{4});
  EXPECT_EQ(LastFiles().at(0).head, "");
}

TEST_F(GroupLinkTest, ThePushOfALearnerNeedsAMajorityOfVoters) {
  members_ = {.leader = On(2), .voters = {On(2), On(3), On(4)}, .learners = {On(1), On(5)}};
  Share(1000);
  AnswerFirst(std::string());
  AnswerFirst(Error(Code::kUnavailable, "away"));
  EXPECT_EQ(outcome_, "");
  AnswerFirst(std::string());
  EXPECT_EQ(outcome_, "shared");
  ASSERT_EQ(links_.calls.size(), 1U);
  EXPECT_EQ(links_.calls.back().to, NodeId{5});
}

TEST_F(GroupLinkTest, EachKindHasItsOrderAndAVoterCountsWithBoth) {
  members_ = {.leader = On(1), .voters = {On(1), On(2)}, .learners = {}};
  const auto record = [](const char* name, objects::PackKind kind) {
    return objects::PackRecord{.digest = Sha256(name), .size = 9, .inline_bytes = "", .kind = kind};
  };
  const std::vector<objects::PackRecord> mixed = {record("a", objects::PackKind::kLfsFile),
                                                  record("b", objects::PackKind::kObjects),
                                                  record("c", objects::PackKind::kLfsFile)};
  const auto digests_of = [this](std::size_t call) {
    return DecodeFields<internal::PackOrder>(links_.calls.at(call).request)
        .value_or(internal::PackOrder())
        .packs.digests;
  };
  const auto raw = [&mixed](std::size_t i) { return std::string(mixed[i].digest.view()); };
  // The first round has heads, and the second is a repeat.
  for (const bool fails : {true, false}) {
    outcome_.clear();
    link_.Share(mixed, [this](const Status& shared) { outcome_ += shared ? "shared" : "failed"; });
    ASSERT_EQ(links_.calls.size(), 2U);
    EXPECT_EQ(links_.calls[0].method, internal::kOrderLfsFiles);
    EXPECT_EQ(digests_of(0), (std::vector{raw(0), raw(2)}));
    EXPECT_EQ(links_.calls[1].method, internal::kOrderPacks);
    EXPECT_EQ(digests_of(1), std::vector{raw(1)});
    AnswerFirst(fails ? Result<std::string>(Error(Code::kUnavailable, "away")) : std::string());
    EXPECT_EQ(outcome_, "");
    AnswerFirst(std::string());
    EXPECT_EQ(outcome_, fails ? "failed" : "shared");
  }
}

}  // namespace
}  // namespace quorate::cluster
