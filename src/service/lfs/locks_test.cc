#include "service/lfs/locks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <future>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"
#include "service/testing/service_world.h"
#include "txn/blocking.h"
#include "txn/changes.h"
#include "txn/consumer.h"

namespace quorate::service {
namespace {

class LocksTest : public ServiceTest {
 protected:
  LocksTest() { AddWriter("cat"); }

  void AddWriter(const std::string& name) {
    access::AccessChanges changes = world_.node->metadata().ChangeAccess("test");
    ASSERT_TRUE(changes.CreateUser({.name = name}));
    ASSERT_TRUE(changes.Grant(name, "team/tool", access::Level::kWrite));
  }
  Result<LockOutcome> Take(const RequestContext& context, std::string_view path) {
    return TakeLock(services(), context, *repository_, path);
  }
  // "ok", or the message.
  std::string Remove(const RequestContext& context, const LockQuery& which, bool force = false) {
    const Result<txn::LfsLock> lock = RemoveLock(services(), context, *repository_, which, force);
    return lock ? "ok" : lock.error().message();
  }
  txn::Snapshot Now() { return txn::AwaitSnapshot(repository_->transactions()).value(); }

  const RequestContext cat_{.caller = {.user = "cat", .credential = "laptop"}, .actor = "cat"};
};

TEST(LockPathTest, EachFileHasOneSpelling) {
  EXPECT_EQ(NormalizeLockPath("./art//a b.psd").value(), "art/a b.psd");
  EXPECT_EQ(NormalizeLockPath("/art/./..a/").value(), "art/..a");
  for (const std::string& path : {std::string(), std::string("./"), std::string("a/../b"),
                                  std::string("a\0b", 3), std::string(5000, 'a')}) {
    EXPECT_FALSE(NormalizeLockPath(path)) << path;
  }
}

TEST_F(LocksTest, OneOfManyGetsTheLockAndTheOthersLearnOfIt) {
  std::vector<std::future<LockOutcome>> attempts;
  attempts.reserve(8);
  for (int i = 0; i < 8; ++i) {
    attempts.push_back(std::async(
        std::launch::async, [this, i] { return Take(i % 2 == 0 ? ann_ : cat_, "a").value(); }));
  }
  int taken = 0;
  std::set<std::uint64_t> ids;
  for (std::future<LockOutcome>& attempt : attempts) {
    const LockOutcome outcome = attempt.get();
    taken += outcome.taken ? 1 : 0;
    ids.insert(outcome.lock.id);
  }
  EXPECT_EQ(taken, 1);
  EXPECT_EQ(ids.size(), 1U);
}

TEST_F(LocksTest, ARequestThatIsPassedOnTwiceSucceedsTwice) {
  RequestContext forwarded = cat_;
  forwarded.forwarded_transaction = std::string(16, 'x');
  EXPECT_TRUE(Take(forwarded, "a").value().taken);
  EXPECT_TRUE(Take(forwarded, "a").value().taken);
  EXPECT_FALSE(Take(cat_, "a").value().taken);
}

TEST_F(LocksTest, OnlyTheOwnerOrAnAdministratorWithForceUnlocks) {
  EXPECT_EQ(Take(bob_, "a").error().code(), Code::kPermissionDenied);
  ASSERT_TRUE(Take(ann_, "a"));
  ASSERT_TRUE(Take(cat_, "b"));
  ASSERT_TRUE(Take(cat_, "c"));
  EXPECT_THAT(Remove(cat_, {.path = "a"}, /*force=*/true), testing::HasSubstr("locked by ann"));
  EXPECT_THAT(Remove(ann_, {.path = "b"}), testing::HasSubstr("--force"));
  EXPECT_EQ(Remove(ann_, {.path = "b"}, /*force=*/true), "ok");
  EXPECT_EQ(Remove({.caller = {.user = "cat", .credential = "desktop"}}, {.path = "c"}), "ok");
  EXPECT_THAT(Remove(ann_, {}), testing::HasSubstr("missing"));
  EXPECT_EQ(ListLocks(services(), Now(), {}).value().locks.size(), 1U);
}

TEST_F(LocksTest, ALaterUserOfTheNameIsNotTheOwner) {
  ASSERT_TRUE(Take(cat_, "a"));
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").DeleteUser("cat"));
  AddWriter("cat");
  EXPECT_THAT(Remove(cat_, {.path = "a"}), testing::HasSubstr("a former user cat"));
}

TEST_F(LocksTest, TheIdOfAFormerLockRemovesNothing) {
  const std::string id = LockIdText(Take(cat_, "a").value().lock);
  EXPECT_EQ(Remove(cat_, {.id = id}), "ok");
  ASSERT_TRUE(Take(cat_, "a"));
  EXPECT_THAT(Remove(cat_, {.id = id}), testing::HasSubstr("has no lock"));
}

TEST_F(LocksTest, APageGoesOnWhereItsFirstLockWasRemoved) {
  for (const char* path : {"d", "b", "a", "c"}) {
    ASSERT_TRUE(Take(cat_, path));
  }
  const LockPage first = ListLocks(services(), Now(), {.limit = 2}).value();
  ASSERT_EQ(first.locks.size(), 2U);
  ASSERT_EQ(Remove(cat_, {.path = "c"}), "ok");
  const LockPage second =
      ListLocks(services(), Now(), {.cursor = first.next_cursor, .limit = 2}).value();
  ASSERT_EQ(second.locks.size(), 1U);
  EXPECT_EQ(second.locks.front().path, "d");
  EXPECT_EQ(second.next_cursor, "");
}

TEST_F(LocksTest, ConsumersSeeALockAndWebhooksDoNot) {
  const txn::Consumer consumer{
      .repository = repository_->id(), .name = "c", .acknowledged = Now().lsn()};
  ASSERT_TRUE(Take(cat_, "a"));
  EXPECT_EQ(txn::ReadChanges(Now(), consumer, 9).value().size(), 1U);
  EXPECT_EQ(txn::LagOf(consumer, Now()).value(), 1U);
  EXPECT_TRUE(txn::ReadChanges(Now(), consumer, 9, txn::ChangeKinds::kWithoutLfs).value().empty());
}

TEST_F(LocksTest, AnIdIsFoundWhateverTheNodeRemembers) {
  const txn::LfsLock lock = Take(cat_, "a").value().lock;
  const txn::Snapshot before = Now();
  ASSERT_EQ(Remove(cat_, {.path = "a"}), "ok");
  auto& paths = services().query_caches.lock_paths;
  for (std::uint64_t id = 0; id < 32; ++id) {
    paths.Insert(id, "a", 1 << 20);
  }
  ASSERT_FALSE(paths.Find(lock.id));
  const LockQuery query{.id = LockIdText(lock)};
  EXPECT_EQ(ListLocks(services(), before, query).value().locks, std::vector{lock});
  EXPECT_EQ(paths.Find(lock.id), "a");
  EXPECT_TRUE(ListLocks(services(), Now(), query).value().locks.empty());
  for (const char* const id : {"000000000000001f", "1f", "none"}) {
    EXPECT_TRUE(ListLocks(services(), before, {.id = id}).value().locks.empty()) << id;
  }
}

}  // namespace

}  // namespace quorate::service
