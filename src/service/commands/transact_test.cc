#include "service/commands/transact.h"

#include <gtest/gtest.h>

#include <utility>

#include "env/wait.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

using TransactTest = ServiceTest;

TEST_F(TransactTest, AFailedReadAfterACommitDoesNotPromiseThatNothingWasDone) {
  const RepositoryHandle repository = world_.Find("team/tool").value();
  ASSERT_TRUE(cluster::World::Write(*repository, "key", "value"));
  EXPECT_EQ(ViewAfterCommit(*repository).value().snapshot.FindKey("key").value(), "value");

  ASSERT_TRUE(env::Await<Status>([&](Callback<Status> done) {
    repository->transactions().Stop([done = std::move(done)]() mutable { std::move(done)(Ok()); });
  }));
  const Result<RepositoryView> view = ViewAfterCommit(*repository);
  ASSERT_FALSE(view);
  EXPECT_EQ(view.error().code(), Code::kOutcomeUnknown);
}

}  // namespace
}  // namespace quorate::service
