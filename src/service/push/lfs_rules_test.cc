#include "service/push/lfs_rules.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "objects/lfs_store.h"
#include "service/commands/configure.h"
#include "service/lfs/locks.h"
#include "service/push/push.h"
#include "service/push/pusher.h"
#include "service/testing/service_world.h"
#include "txn/blocking.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"
#include "txn/testing/await_commit.h"

namespace quorate::service {
namespace {

using ::testing::HasSubstr;

class LfsRulesTest : public ServiceTest {
 protected:
  static std::string PointerTo(std::string_view bytes, std::size_t size) {
    return fmt::format("version https://git-lfs.github.com/spec/v1\noid sha256:{}\nsize {}\n",
                       Sha256(bytes).ToHex(), size);
  }
  // A commit whose only file points to these bytes.
  static git::SmallPush Pointing(std::string_view bytes) {
    return Commit(PointerTo(bytes, bytes.size()));
  }
  void Upload(std::string_view bytes) {
    const auto receiver = repository_->objects().lfs().NewReceiver(Sha256(bytes), bytes.size());
    ASSERT_TRUE(receiver->Write(bytes));
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.push_back(receiver->Finish().value());
    ASSERT_TRUE(txn::CommitLfsFiles(repository_->transactions(), repository_->id(),
                                    std::move(files), "ann", world_.clock.WallUnix().count()));
  }
  void Set(const std::string& name, const std::string& value) {
    ASSERT_TRUE(Configure(services(), ann_, *repository_,
                          {{.name = name, .values = {value}, .expected = {}}}));
  }
  void LockForBob(std::string_view path) {
    ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").Grant("bob", "team/tool",
                                                                   access::Level::kWrite));
    ASSERT_TRUE(TakeLock(services(), bob_, *repository_, path));
  }
  std::string NewBranch() { return fmt::format("refs/heads/b{}", ++branches_); }
  git::PushRequest Creating(const git::SmallPush& to) {
    git::PushRequest request;
    request.commands.push_back({.old_id = git::ObjectId::Zero(git::ObjectFormat::kSha1),
                                .new_id = to.commit,
                                .ref = NewBranch()});
    return request;
  }
  // Whether a push commits although `meanwhile` follows its check.
  bool Survives(const git::SmallPush& to, const std::function<void()>& meanwhile,
                bool is_tentative = false) {
    txn::TransactionManager& transactions = repository_->transactions();
    EXPECT_TRUE(txn::AwaitSnapshot(transactions));
    service::Push push(repository_, Creating(to), transactions.NewTransactionId().bytes,
                       txn::NamedBy::kServer);
    push.WritePack(to.pack);
    push.FinishPack();
    service::Push::Pusher pusher = PusherOf(services(), ann_, /*runs_scripts=*/false);
    pusher.is_tentative = is_tentative;
    txn::Transaction transaction = push.Stage(pusher).value().value();
    meanwhile();
    const auto outcome = txn::AwaitCommit(transactions, std::move(transaction));
    EXPECT_TRUE(outcome || txn::IsOutdated(outcome.error()));
    return outcome.has_value();
  }

  int branches_ = 0;
};

TEST_F(LfsRulesTest, PointersWithoutTheAttributeNeedFilesOnceTheRepositoryHasHadOne) {
  EXPECT_EQ(Verdict(Push(ann_, NewBranch(), Pointing("elsewhere"))), "ok");
  Upload("here");
  EXPECT_EQ(Verdict(Push(ann_, NewBranch(), Pointing("here"))), "ok");
  EXPECT_EQ(Verdict(Push(ann_, NewBranch(), Pointing("elsewhere"))), "ok");  // It is not new.
  EXPECT_EQ(Verdict(Push(ann_, NewBranch(), Pointing(""))), "ok");

  const PushOutcome refused = Push(ann_, NewBranch(), Pointing("missing"));
  EXPECT_THAT(Verdict(refused), HasSubstr("git lfs push --all"));
  EXPECT_THAT(refused.messages, HasSubstr("): file points to the LFS file"));
  Set("pushrule.lfs", "false");
  EXPECT_EQ(Verdict(Push(ann_, NewBranch(), Pointing("missing"))), "ok");
}

TEST_F(LfsRulesTest, APointerWithAnotherSizeIsRefused) {
  Upload("here");
  const PushOutcome refused = Push(ann_, NewBranch(), Commit(PointerTo("here", 5)));
  EXPECT_NE(Verdict(refused), "ok");
  EXPECT_THAT(refused.messages, HasSubstr("file gives 5 bytes"));
}

TEST_F(LfsRulesTest, APointerThatNoCommitHasIsRefusedToo) {
  Upload("here");
  git::PackBuilder builder;
  git::SmallPush push;
  builder.Blob(PointerTo("missing", 7));
  push.commit = builder.Commit({.tree = builder.Tree({}), .parents = {}});
  push.pack = builder.Finish();
  EXPECT_THAT(Verdict(Push(ann_, NewBranch(), push)), HasSubstr("LFS files are missing"));
}

TEST_F(LfsRulesTest, APushConflictsWithThePruningOfItsFile) {
  Upload("kept");
  Upload("pruned");
  EXPECT_TRUE(Survives(Pointing("kept"), [this] { Upload("another"); }));
  EXPECT_FALSE(Survives(Pointing("pruned"), [this] {
    txn::Transaction pruning = repository_->transactions().Begin({}).value();
    ASSERT_TRUE(txn::StageLfsRemoval(pruning, Sha256("pruned")));
    ASSERT_TRUE(txn::AwaitCommit(repository_->transactions(), std::move(pruning)));
  }));
}

TEST_F(LfsRulesTest, AReplicaThatLagsDoesNotMissTheFirstFile) {
  EXPECT_FALSE(Survives(
      Pointing("missing"), [this] { Upload("first"); }, /*is_tentative=*/true));
}

TEST_F(LfsRulesTest, LocksHoldOnlyWithTheRuleAndNotAgainstTheirOwner) {
  LockForBob("file");
  EXPECT_EQ(Verdict(Push(ann_, NewBranch(), Commit("1"))), "ok");
  Set("pushrule.locks", "true");
  const PushOutcome refused = Push(ann_, NewBranch(), Commit("2"));
  EXPECT_NE(Verdict(refused), "ok");
  EXPECT_THAT(refused.messages, HasSubstr("file is locked by bob"));
  EXPECT_EQ(Verdict(Push(bob_, NewBranch(), Commit("2"))), "ok");
}

TEST_F(LfsRulesTest, APushConflictsWithANewLockOfItsPaths) {
  Set("pushrule.locks", "true");
  EXPECT_TRUE(Survives(Commit("1"), [this] { LockForBob("another"); }));
  EXPECT_FALSE(Survives(Commit("2"), [this] { LockForBob("file"); }));
}

}  // namespace

}  // namespace quorate::service
