#include "service/push/push_session.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "base/digest.h"
#include "service/commands/configure.h"
#include "service/commands/fork.h"
#include "service/read_repository.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

// Something commits after a push with a pack beside the log has been validated.
class OvertakenPushTest : public ServiceTest, private PushGate {
 protected:
  std::string PushAround(const std::string& ref, std::function<void()> overtake) {
    overtake_ = std::move(overtake);
    git::PushRequest request;
    request.commands.push_back({.old_id = git::ObjectId::Zero(git::ObjectFormat::kSha1),
                                .new_id = large_.commit,
                                .ref = ref});
    MemoryChannel client(large_.pack, 64 << 10);
    return Verdict(Run(RunPush(
        services(), ann_, {.name = repository_->name(), .repository = repository_, .gate = this},
        std::move(request), client, client)));
  }
  void Set(const std::string& name, const std::string& value) {
    ConfigChange change;
    change.name = name;
    change.values = {value};
    ASSERT_TRUE(Configure(services(), ann_, *repository_, {change}));
  }
  bool HasLargeCommit() {
    return Run(TakeSnapshot(*repository_)) &&
           repository_->objects().Contains(large_.commit).value();
  }

  // Makes the large commit the child of one that no reference reaches, and returns that one.
  git::SmallPush BuildOnLeftover() {
    git::SmallPush left = Commit("left");
    EXPECT_EQ(Verdict(Push(ann_, "refs/heads/x", left)), "ok");
    EXPECT_EQ(Verdict(Push(ann_, "refs/heads/x", Commit("other"), &left)), "ok");
    large_ = git::MakeSmallPush(git::ObjectFormat::kSha1, Noise(), {left.commit});
    return left;
  }

  int confirmations_ = 0;
  int stagings_ = 0;

 private:
  static std::string Noise() {
    std::string text;
    while (text.size() < 300'000) {
      text += Sha256(std::to_string(text.size())).view();
    }
    return text;
  }
  void Allow(const git::PushRequest& /*request*/,
             std::shared_ptr<objects::QuarantineReader> /*objects*/,
             Callback<Answer> done) override {
    std::move(done)(Answer{.allowed = true});
  }
  void Confirm(Callback<Answer> done) override {
    ++confirmations_;
    std::move(done)(Answer{.allowed = true});
  }
  Status Stage(txn::Transaction& /*transaction*/) override {
    if (++stagings_ == 1) {
      overtake_();
    }
    return Ok();
  }

  git::SmallPush large_ = Commit(Noise());
  std::function<void()> overtake_;
};

TEST_F(OvertakenPushTest, ThePruningOfAForkRefusesNothing) {
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/main", Commit("open"))), "ok");
  ASSERT_TRUE(Fork(services(), ann_, *repository_, "fork"));
  repository_ = world_.Find("fork").value();
  // Also if housekeeping has been faster, there is something to remove.
  const git::SmallPush first = Commit("first");
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/x", first)), "ok");
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/x", Commit("second"), &first)), "ok");
  EXPECT_EQ(PushAround(
                "refs/heads/large",
                [this] {
                  EXPECT_GT(
                      world_.node->maintenance().Prune(*repository_, {.grace = {}}).value().objects,
                      0U);
                }),
            "ok");
  EXPECT_GE(stagings_, 2);
  EXPECT_EQ(confirmations_, 1);
  EXPECT_TRUE(HasLargeCommit());
}

TEST_F(OvertakenPushTest, ARemovalOfItsParentRefusesIt) {
  BuildOnLeftover();
  EXPECT_NE(PushAround("refs/heads/large",
                       [this] { EXPECT_TRUE(world_.node->maintenance().Prune(*repository_, {})); }),
            "ok");
  EXPECT_EQ(stagings_, 1);
  EXPECT_FALSE(HasLargeCommit());
}

// The store has the LSN of the removal from before the crash, and the redo has brought the parent back.
TEST_F(OvertakenPushTest, SoDoesARemovalThatIsAppliedAgainAfterACrash) {
  const git::SmallPush parent = BuildOnLeftover();
  const Lsn removal = Run(TakeSnapshot(*repository_)).value().lsn().Next();
  ASSERT_TRUE(repository_->objects().Drop(removal, ""));
  const auto apply_again = [&] {
    EXPECT_TRUE(repository_->objects().Drop(removal, parent.commit.raw()));
    Set("pushrule.maxfilesize",
        "1m");  // Like the entry of the removal, it conflicts with the push.
  };

  EXPECT_NE(PushAround("refs/heads/large", apply_again), "ok");

  EXPECT_EQ(stagings_, 1);
  EXPECT_FALSE(HasLargeCommit());
}

TEST_F(OvertakenPushTest, NewLimitsThatItKeepsRefuseNothing) {
  EXPECT_EQ(PushAround("refs/heads/main",
                       [this] {
                         Set("pushrule.maxfilesize", "1m");
                         Set("receive.maxinputsize", "1m");
                       }),
            "ok");
  EXPECT_EQ(stagings_, 2);
  EXPECT_TRUE(HasLargeCommit());
}

TEST_F(OvertakenPushTest, ANewRuleThatItBreaksRefusesIt) {
  EXPECT_NE(PushAround("refs/heads/main", [this] { Set("pushrule.maxfilesize", "1k"); }), "ok");
  EXPECT_FALSE(HasLargeCommit());
}

}  // namespace
}  // namespace quorate::service
