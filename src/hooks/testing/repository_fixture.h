// A node with one repository, "tool", for the tests of scripts and webhooks.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/eventually.h"
#include "cluster/testing/world.h"
#include "env/posix/child.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::hooks {

class RepositoryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.launcher = &launcher_;
    ASSERT_TRUE(world_.Open());
    repository_ = world_.Create("tool").value();
  }

  txn::Snapshot Snapshot() { return txn::AwaitSnapshot(repository_->transactions()).value(); }

  // Commits a transaction that `stage` has filled, and waits until it is applied.
  void Change(const std::function<Status(txn::Transaction&)>& stage) {
    txn::Transaction transaction = repository_->transactions().Begin({}).value();
    ASSERT_TRUE(stage(transaction));
    ASSERT_TRUE(txn::AwaitCommit(repository_->transactions(), std::move(transaction)));
    Snapshot();  // A commit is acknowledged before its objects can be read.
  }

  // Pushes a new commit to all of `refs`.
  git::ObjectId Push(const std::vector<std::string>& refs, const std::string& text,
                     const std::vector<git::ObjectId>& parents = {}) {
    const git::SmallPush push = git::MakeSmallPush(repository_->format(), text, parents);
    Change([&](txn::Transaction& transaction) -> Status {
      const auto receiver = repository_->objects().NewReceiver();
      QUORATE_TRY(receiver->Write(push.pack));
      QUORATE_TRY(transaction.StagePack(repository_->id(), receiver->Finish().value()));
      for (const std::string& ref : refs) {
        QUORATE_TRY(transaction.StageRef(
            {.repository = repository_->id(),
             .name = ref,
             .expected = std::nullopt,
             .value = txn::RefValue{.id = push.commit, .peeled = std::nullopt, .symref = ""}}));
      }
      return Ok();
    });
    return push.commit;
  }

  env::TemporaryFolder folder_;
  env::PosixChildLauncher launcher_;
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kRaft};
  std::shared_ptr<cluster::Repository> repository_;
};

}  // namespace quorate::hooks
