#include "changefeed/follow_loop.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <stdexcept>
#include <thread>

#include "base/testing/eventually.h"
#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"

namespace quorate::changefeed {
namespace {

class FollowLoopTest : public ::testing::Test, public Follower {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world_.Open());
    ASSERT_TRUE(world_.Create("bad"));
    ASSERT_TRUE(world_.Create("good"));
  }

  bool Prepare() override { return prepare_(); }
  std::vector<std::string> NamesFor(const std::string& repository) const override {
    return {repository == "good" ? "other" : "test"};
  }
  Result<FollowProgress> Follow(const std::string& repository,
                                const std::string& /*name*/) override {
    ++(repository == "good" ? good_calls_ : bad_calls_);
    return repository == "good" ? FollowProgress{} : follow_bad_();
  }
  Result<std::optional<std::int64_t>> FindDue(const cluster::StoredRepository& repository,
                                              const std::string& /*name*/) override {
    return repository.name == finished_ ? std::nullopt : std::optional<std::int64_t>(0);
  }
  bool StoresProgressInRepository() const override { return true; }

  // Runs the loop until `condition` holds. The clock runs fast, so pauses end at once.
  bool RunUntil(const std::function<bool()>& condition) {
    FollowLoop loop(*this,
                    {.metadata = world_.node->metadata(),
                     .repositories = world_.node->repositories(),
                     .tasks = world_.node->TasksOn(pool_),
                     .name = "follow"},
                    {.total = 2, .per_receiver = 1});
    loop.Start();
    int minutes = 0;
    return Eventually([&] {
      world_.clock.ahead = std::chrono::minutes(minutes++);
      return condition();
    });
  }

  env::TemporaryFolder folder_;
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kRaft};
  env::ThreadPool pool_{{.name = "follow", .threads = 3}};
  std::function<bool()> prepare_ = [] { return true; };
  std::function<Result<FollowProgress>()> follow_bad_ = [] { return FollowProgress{}; };
  std::string finished_;
  std::atomic<int> bad_calls_ = 0;
  std::atomic<int> good_calls_ = 0;
};

TEST_F(FollowLoopTest, AnExceptionIsLoggedOnceAndSparesOtherRepositories) {
  follow_bad_ = []() -> Result<FollowProgress> { throw std::runtime_error("odd date"); };
  ASSERT_TRUE(RunUntil([this] { return bad_calls_ >= 2 && good_calls_ >= 2; }));
  EXPECT_EQ(world_.logger.Count("repository=bad follower=test reason=unexpected exception: odd"),
            1);
  EXPECT_EQ(world_.logger.Count("cannot follow"), 1);
}

TEST_F(FollowLoopTest, AStartOpensOnlyRepositoriesInWhichChangesWait) {
  world_.Close();
  ASSERT_TRUE(world_.Open());
  finished_ = "bad";
  ASSERT_TRUE(RunUntil([this] { return good_calls_ >= 2; }));
  EXPECT_EQ(bad_calls_, 0);
}

TEST_F(FollowLoopTest, AnErrorIsLogged) {
  follow_bad_ = [] { return Error(Code::kCorruption, "damaged history"); };
  EXPECT_TRUE(RunUntil([this] { return world_.logger.Count("reason=damaged history") > 0; }));
}

TEST_F(FollowLoopTest, ASilentReceiverWithManyRepositoriesDelaysNoOther) {
  for (const char* name : {"bad2", "bad3", "bad4"}) {
    ASSERT_TRUE(world_.Create(name));
  }
  std::atomic<bool> gave_up = false;
  follow_bad_ = [&] {
    for (int i = 0; i < 3000 && good_calls_ < 2; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    gave_up = gave_up || good_calls_ < 2;
    return FollowProgress{};
  };
  EXPECT_TRUE(RunUntil([this] { return good_calls_ >= 2; }));
  EXPECT_FALSE(gave_up);
}

TEST_F(FollowLoopTest, TheNextRoundFollowsAnException) {
  prepare_ = [rounds = 0]() mutable {
    if (++rounds == 1) {
      throw std::runtime_error("first round");
    }
    return true;
  };
  ASSERT_TRUE(RunUntil([this] { return good_calls_ > 0; }));
  EXPECT_EQ(world_.logger.Count("cannot look for changes"), 1);
}

}  // namespace
}  // namespace quorate::changefeed
