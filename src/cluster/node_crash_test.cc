// A child process dies in the middle of creating, deleting or syncing, and the next Open() finishes
// what it had begun.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <thread>
#include <tuple>
#include <utility>

#include "base/fault_point.h"
#include "cluster/testing/world.h"
#include "env/testing/paths_below.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "objects/testing/read_object.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::cluster {
namespace {

// The death test's child runs this test again, from the start: it must find its parent's folder.
constexpr const char* kDataVariable = "QUORATE_NODE_CRASH_TEST_DATA";

class NodeCrashTest : public testing::TestWithParam<std::tuple<LogMode, std::string>> {
 public:
  ~NodeCrashTest() override { ::unsetenv(kDataVariable); }  // NOLINT(concurrency-mt-unsafe)

 protected:
  NodeCrashTest() {
    GTEST_FLAG_SET(death_test_style, "threadsafe");
    // NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs yet.
    ::setenv(kDataVariable, (folder_.path() + "/data").c_str(), 0);
    data_ = std::getenv(kDataVariable);
    // NOLINTEND(concurrency-mt-unsafe)
  }

  LogMode mode() const { return std::get<0>(GetParam()); }
  std::string fault() const { return "cluster." + std::get<1>(GetParam()); }

  // In the child, which dies of it.
  void CreateAndDeleteWithFault() {
    World world(data_, mode());
    QUORATE_CHECK(world.Open());
    {
      const auto kept = world.Create("kept").value();
      QUORATE_CHECK(World::Write(*kept, "k", "v"));
      const auto old = world.Create("old");
      QUORATE_CHECK(old && (*old)->objects().PrepareForGit());  // Makes its folder.
    }
    QUORATE_CHECK(ArmFaultPoints(fault() + "=crash"));
    static_cast<void>(world.Create("new"));
    static_cast<void>(world.Delete("old"));
  }

  const env::TemporaryFolder folder_;
  std::string data_;
};

class CreateCrashTest : public NodeCrashTest {};
class DeleteCrashTest : public NodeCrashTest {};

TEST_P(CreateCrashTest, NextOpenFinishesTheCreation) {
  EXPECT_EXIT(CreateAndDeleteWithFault(), testing::KilledBySignal(SIGKILL), "");

  World world(data_, mode());
  ASSERT_TRUE(world.Open());

  EXPECT_EQ(world.logger.Count("finishing what was cut off repository=new"), 1);
  const auto created = world.Find("new");
  ASSERT_TRUE(created) << created.error().ToString();
  EXPECT_TRUE(World::Write(**created, "k", "v"));
  EXPECT_EQ(World::Read(*world.Find("kept").value(), "k").value(), "v");
  EXPECT_TRUE(world.Find("old"));
}

TEST_P(DeleteCrashTest, NextOpenFinishesTheDeletion) {
  EXPECT_EXIT(CreateAndDeleteWithFault(), testing::KilledBySignal(SIGKILL), "");

  World world(data_, mode());
  ASSERT_TRUE(world.Open());

  EXPECT_EQ(world.logger.Count("finishing what was cut off repository=old"), 1);
  const auto gone = world.Find("old");
  ASSERT_FALSE(gone);
  EXPECT_EQ(gone.error().code(), Code::kNotFound);
  EXPECT_EQ(World::Read(*world.Find("kept").value(), "k").value(), "v");
  EXPECT_EQ(world.files.List(data_ + "/partitions").value(),
            std::vector<std::string>{"NODE"});  // Those that are left have no objects.
  EXPECT_TRUE(world.Create("old"));
}

// The second parameter says whether the repository is "open" or "closed" during the sync.
class FailedSyncTest : public NodeCrashTest {
 protected:
  // In the child. The objects have a disk of their own, and only its sync fails.
  void PushAndFailToSync() {
    World world(data_, mode());
    world.options.sync_interval = std::chrono::hours(1);
    world.options.transactions.log_bytes_kept = 0;
    world.options.open_partitions_max = 1;
    world.mounts.Mount(data_ + "/partitions");
    QUORATE_CHECK(world.Open());
    QUORATE_CHECK(Push(*world.Create("a").value()));
    while (std::get<1>(GetParam()) == "closed" && !world.Create("b")) {
      std::this_thread::yield();  // Another thread still holds the first repository.
    }
    world.mounts.FailSyncs(data_ + "/partitions");
    world.mounts.on_sync = [] { std::fputs("syncing\n", stderr); };
    world.Close();  // It syncs.
  }

  Status Push(Repository& repository) const {
    const auto receiver = repository.objects().NewReceiver();
    QUORATE_TRY(receiver->Write(push_.pack));
    auto pack = QUORATE_TRY(receiver->Finish());
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin({}));
    QUORATE_TRY(transaction.StagePack(repository.id(), std::move(pack)));
    QUORATE_TRY(txn::AwaitCommit(repository.transactions(), std::move(transaction)));
    QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));  // Waits until it is applied.
    return Ok();
  }

  const git::SmallPush push_ = git::MakeSmallPush(git::ObjectFormat::kSha1, "acknowledged");
};

TEST_P(FailedSyncTest, TheProcessEndsAndTheLogStillHasTheObjects) {
  EXPECT_EXIT(PushAndFailToSync(), testing::KilledBySignal(SIGABRT), "syncing\n$");
  // The kernel has dropped the pages that it could not write, so only the log has the push.
  int emptied = 0;
  for (const std::filesystem::path& path : env::PathsBelow(data_ + "/partitions")) {
    if (path.extension() == ".pack") {
      permissions(path, std::filesystem::perms::owner_all);
      resize_file(path, 0);
      ++emptied;
    }
  }
  ASSERT_EQ(emptied, 1);

  World world(data_, mode());
  ASSERT_TRUE(world.Open());
  const auto repository = world.Find("a");
  ASSERT_TRUE(repository) << repository.error().ToString();
  for (const git::ObjectId& id : {push_.commit, push_.tree, push_.blob}) {
    EXPECT_TRUE(objects::ReadObject((*repository)->objects(), id));
  }
  EXPECT_TRUE(World::Write(**repository, "k", "v"));
}

std::string TestName(const testing::TestParamInfo<std::tuple<LogMode, std::string>>& info) {
  return (std::get<0>(info.param) == LogMode::kRaft ? "raft_" : "local_") + std::get<1>(info.param);
}

INSTANTIATE_TEST_SUITE_P(Points, CreateCrashTest,
                         testing::Combine(testing::Values(LogMode::kRaft, LogMode::kLocal),
                                          testing::Values("create_after_meta",
                                                          "create_after_bootstrap")),
                         TestName);
INSTANTIATE_TEST_SUITE_P(Points, DeleteCrashTest,
                         testing::Combine(testing::Values(LogMode::kRaft, LogMode::kLocal),
                                          testing::Values("delete_after_mark",
                                                          "delete_after_destroy")),
                         TestName);
INSTANTIATE_TEST_SUITE_P(Repositories, FailedSyncTest,
                         testing::Combine(testing::Values(LogMode::kRaft, LogMode::kLocal),
                                          testing::Values("open", "closed")),
                         TestName);

}  // namespace
}  // namespace quorate::cluster
