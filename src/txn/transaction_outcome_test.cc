// What FindOutcome() says while attempts with one id race, and what it remembers; the stories of it
// are test/scenarios/outcome_*.txt.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "txn/internal/formats/transaction_codec.h"
#include "txn/internal/transaction_state.h"
#include "txn/testing/scripted_log.h"
#include "txn/testing/test_ids.h"
#include "txn/testing/world.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {
namespace {

const std::string kId = "0123456789abcdef";

class SilentPeers final : public Peers {
 public:
  void Commit(ReplicaId /*leader*/, std::string /*transaction*/,
              Callback<Result<std::string>> done) override {
    std::move(done)(Error(Code::kUnavailable, "not sent"));
  }
  void Share(std::vector<objects::PackRecord> /*packs*/, Callback<Status> done) override {
    std::move(done)(Ok());
  }
};

// Over a log that the test drives. The repository exists.
class TransactionOutcomeTest : public ::testing::Test {
 protected:
  void Start(const TransactionManagerOptions& options = WithoutTail(), bool has_peers = false) {
    world_ = std::make_unique<World>(mode_, std::nullopt, options);
    world_->front().peers = has_peers ? &peers_ : nullptr;
    ASSERT_TRUE(world_->Open());
    world_->RunOnStrand([this] { log().Lead(); });
    Transaction create = world_->manager().Begin({}).value();
    ASSERT_TRUE(
        create.StageRepositoryCreate(kTestRepo, git::ObjectFormat::kSha1, "refs/heads/main"));
    world_->manager().Commit(std::move(create), [](const Result<CommitOutcome>&) {});
    world_->Run();
    CommitLog();
  }

  ScriptedLog& log() { return mode_.log(); }
  env::GatedStrand& storage() { return world_->front().process().storage(); }
  void CommitLog() {
    world_->RunOnStrand([this] { log().Commit(log().uncommitted()); });
  }

  // A transaction of this id that makes the reference, which must not exist.
  Transaction Creation(const std::string& name, const std::string& id,
                       NamedBy named_by = NamedBy::kClient) {
    TransactionOptions options;
    options.id = id;
    options.named_by = named_by;
    Transaction create = world_->manager().Begin(std::move(options)).value();
    RefUpdate update{.repository = kTestRepo, .name = name, .expected = {}, .value = ValueOf('A')};
    update.expected.emplace();
    EXPECT_TRUE(create.StageRef(std::move(update)));
    return create;
  }
  // Nothing runs.
  void HandIn(Transaction transaction) {
    world_->manager().Commit(std::move(transaction), [this](const Result<CommitOutcome>& outcome) {
      told_.emplace_back(outcome ? "committed" : CodeName(outcome.error().code()));
    });
  }
  void Ask(const std::string& id = kId) {
    world_->manager().FindOutcome(id, [this](const Result<TransactionOutcome>& outcome) {
      told_.emplace_back(outcome ? StateName(outcome->state) : CodeName(outcome.error().code()));
    });
  }
  std::string OutcomeOf(const std::string& id) {
    told_.clear();
    Ask(id);
    world_->Run();
    return told_.at(0);
  }

  SilentPeers peers_;
  ScriptedMode mode_;
  std::unique_ptr<World> world_;
  std::vector<std::string> told_;
};

// Its answer waits for the apply of what was committed before; meanwhile leadership goes.
TEST_F(TransactionOutcomeTest, AnEntryThatAnotherLeaderMayKeepIsNotCalledAborted) {
  Start();
  HandIn(Creation("refs/heads/other", "other-transactio"));
  HandIn(Creation("refs/heads/main", kId));
  Transaction again = Creation("refs/heads/main", kId);
  world_->Run();
  storage().Shut();
  world_->RunOnStrand([this] { log().Commit(1); });
  Ask();
  world_->Run();
  world_->RunOnStrand([this] { log().Depose(); });
  HandIn(std::move(again));
  world_->Run();

  storage().Open();
  world_->Run();

  EXPECT_EQ(told_,
            (std::vector<std::string>{"committed", "outcome_unknown", "not_leader", "in_flight"}));
  CommitLog();
  world_->RunOnStrand([this] { log().Lead(); });
  EXPECT_EQ(OutcomeOf(kId), "committed");
}

// It waits for its pack while another replica leads, which may refuse its repeat.
TEST_F(TransactionOutcomeTest, AnAttemptThatOutlastsItsTermIsNotCommitted) {
  Start(TransactionManagerOptions());
  Transaction::State state({}, TransactionId{.bytes = kId},
                           world_->manager().LocalSnapshot().value(), {});
  state.packs.push_back(
      {.repository = kTestRepo, .pack = internal::UnloggedPack(internal::NewRemotePack({}))});
  for (const bool outlasts : {true, false}) {
    Callback<Status> fetched;
    world_->manager().CommitForwarded(
        internal::BindToTerm(internal::EncodeTransaction(state), world_->log_status().term),
        [&fetched](const std::vector<objects::NamedPack>&, Callback<Status> done) {
          fetched = std::move(done);
        },
        [](const std::string&) {});
    world_->Run();
    if (outlasts) {
      world_->RunOnStrand([this] { log().Depose(); });
      world_->RunOnStrand([this] { log().Lead(); });
    }

    std::move(fetched)(Ok());
    world_->Run();

    EXPECT_EQ(log().uncommitted(), outlasts ? 0U : 1U);
  }
}

// Its key makes an entry, and the answer of the first leader is lost.
TEST_F(TransactionOutcomeTest, TheOnlyReferenceOfAnEntryMayHaveLostItsRace) {
  Start(WithoutTail(), /*has_peers=*/true);
  TransactionOptions options;
  options.all_or_nothing = false;
  Transaction loser = world_->manager().Begin(std::move(options)).value();
  ASSERT_TRUE(loser.StageRef({.repository = kTestRepo,
                              .name = "refs/heads/main",
                              .expected = RefUpdate::Expectation{},
                              .value = ValueOf('B')}));
  ASSERT_TRUE(loser.StageKey("notice", std::nullopt, "due"));
  HandIn(Creation("refs/heads/main", kId));
  std::optional<Result<CommitOutcome>> answer;
  world_->manager().Commit(
      std::move(loser), [&answer](Result<CommitOutcome> outcome) { answer = std::move(outcome); });
  world_->Run();

  world_->RunOnStrand([this] { log().Depose(); });
  CommitLog();
  world_->RunOnStrand([this] { log().Lead(); });

  ASSERT_TRUE(answer && *answer);
  EXPECT_TRUE((*answer)->refs.at(0).has_value());
}

// Its successor may have deleted the reference long ago.
TEST_F(TransactionOutcomeTest, ADeposedLeaderConfirmsNoVerdictWithoutAnEntry) {
  Start();
  TransactionOptions options;
  options.all_or_nothing = false;
  Transaction loser = world_->manager().Begin(std::move(options)).value();
  ASSERT_TRUE(loser.StageRef({.repository = kTestRepo,
                              .name = "refs/heads/main",
                              .expected = RefUpdate::Expectation{},
                              .value = ValueOf('B')}));
  HandIn(Creation("refs/heads/main", kId));
  CommitLog();
  world_->RunOnStrand([this] { log().HoldReads(); });

  HandIn(std::move(loser));
  world_->RunOnStrand([this] { log().Depose(); });

  EXPECT_EQ(told_, (std::vector<std::string>{"committed", "unavailable"}));
}

TEST_F(TransactionOutcomeTest, WhatIsCommittedAndNotYetAppliedIsNotCalledAborted) {
  Start();
  Transaction again = Creation("refs/heads/main", kId);
  TransactionManager::PendingCommit unwanted =
      world_->manager().Commit(std::move(again), [](const Result<CommitOutcome>&) {});
  unwanted.Cancel();  // Before the strand has seen it.
  HandIn(Creation("refs/heads/main", kId));
  world_->Run();
  world_->RunOnStrand([this] { log().HoldReads(); });
  Ask();
  world_->Run();
  storage().Shut();
  world_->RunOnStrand([this] { log().Commit(1); });
  ASSERT_EQ(told_, (std::vector<std::string>{"committed"}));

  world_->RunOnStrand([this] { log().ReleaseReads(); });  // The answer is from before the commit.
  storage().Open();
  world_->Run();

  EXPECT_EQ(told_, (std::vector<std::string>{"committed", "in_flight"}));
  EXPECT_EQ(OutcomeOf(kId), "committed");
}

TEST_F(TransactionOutcomeTest, OnlyTransactionsThatClientsNamedAreRemembered) {
  TransactionManagerOptions options = WithoutTail();
  options.aborts_kept_max = 2;
  Start(options);
  Transaction late = Creation("refs/heads/main", kId);
  Transaction drawn = Creation("refs/heads/main", "drawn-by-server.", NamedBy::kServer);
  std::vector<Transaction> unnamed;
  unnamed.reserve(3);
  for (int i = 0; i < 3; ++i) {
    unnamed.push_back(Creation("refs/heads/main", ""));
  }
  HandIn(Creation("refs/heads/main", "the-first-to-com"));
  world_->Run();
  CommitLog();

  HandIn(std::move(late));
  for (Transaction& each : unnamed) {
    HandIn(std::move(each));
  }
  HandIn(std::move(drawn));
  world_->Run();

  EXPECT_EQ(told_, (std::vector<std::string>{"committed", "conflict", "conflict", "conflict",
                                             "conflict", "conflict"}));
  EXPECT_EQ(OutcomeOf(kId), "aborted");
  EXPECT_EQ(OutcomeOf("drawn-by-server."), "not_found");
}

}  // namespace
}  // namespace quorate::txn
