#include "txn/internal/commit_router.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "env/testing/manual_env.h"
#include "txn/internal/formats/transaction_codec.h"
#include "txn/testing/test_ids.h"

namespace quorate::txn::internal {
namespace {

constexpr StorageId kRoutedStorageId{2};

// Keeps what it is given until the test answers.
class HeldPeers final : public Peers {
 public:
  struct Sent {
    ReplicaId leader;
    std::string transaction;
    Callback<Result<std::string>> done;
  };
  void Commit(ReplicaId leader, std::string transaction,
              Callback<Result<std::string>> done) override {
    sent.push_back({leader, std::move(transaction), std::move(done)});
  }
  void Share(std::vector<objects::PackRecord> packs, Callback<Status> done) override {
    shared += packs.size();
    if (holds_packs) {
      held = std::move(done);
    } else {
      std::move(done)(Ok());
    }
  }
  std::uint64_t CountDetours() const override { return detours; }
  std::uint64_t detours = 0;
  std::deque<Sent> sent;
  std::size_t shared = 0;
  bool holds_packs = false;
  Callback<Status> held;
};

class CommitRouterTest : public ::testing::Test {
 protected:
  CommitRouterTest() {
    router_ = std::make_unique<CommitRouter>(
        CommitRouter::Environment{.storage_id = kRoutedStorageId,
                                  .strand = *strand_,
                                  .clock = env_,
                                  .peers = peers_,
                                  .pace = pace_,
                                  .large = large_},
        CommitRouter::Ways{
            .submit_here = [this](
                               auto state, auto,
                               auto done) { here_.emplace_back(state->id.bytes, std::move(done)); },
            .find_outcome =
                [this](auto, auto done) {
                  ++lookups_;
                  // Otherwise it would wait for itself.
                  EXPECT_FALSE(router_->Has(std::string(kTransactionIdBytes, 'x')));
                  if (holds_lookups_) {
                    held_lookup_ = std::move(done);
                    return;
                  }
                  std::move(done)(CommitOutcome{.lsn = Lsn{42}, .refs = {}});
                },
            .discard = [this](const LocalPacks& packs) { discarded_ += packs.size(); },
            .release = [](const LocalPacks&) {}});
  }

  std::shared_ptr<CommitInterest> Add(bool with_pack = false, std::size_t bytes = 0) {
    auto state = std::make_unique<Transaction::State>(
        TransactionOptions{}, TransactionId{.bytes = std::string(kTransactionIdBytes, 'x')},
        Snapshot::WithoutView(kRoutedStorageId, Lsn{9}), SharedStatus::Pin());
    state->repositories[kTestRepo].changed = true;
    state->options.push_options.emplace_back(bytes, 'o');
    if (with_pack) {
      state->packs.push_back(
          {.repository = kTestRepo, .pack = UnloggedPack(NewRemotePack(objects::PackRecord()))});
    }
    auto interest = std::make_shared<CommitInterest>();
    router_->Add(std::move(state), interest, [this](Result<CommitOutcome> result) {
      last_message_ = result ? "" : result.error().message();
      answers_.push_back(result ? "committed " + std::to_string(result->lsn.value)
                                : std::string(CodeName(result.error().code())));
    });
    return interest;
  }
  // In the next term.
  void Follow(ReplicaId leader) {
    term_ = term_.Next();
    router_->Following(leader, term_);
  }
  Term TermOfOldest() const {
    return DecodeTransaction(kRoutedStorageId, peers_.sent.at(0).transaction).value()->only_in;
  }
  void AnswerOldest(const Result<CommitOutcome>& outcome) { Reply(EncodeAnswer(outcome)); }
  void Reply(Result<std::string> bytes) {
    HeldPeers::Sent sent = std::move(peers_.sent.front());
    peers_.sent.pop_front();
    std::move(sent.done)(std::move(bytes));
    env_.RunUntilIdle();
  }

  env::ManualEnv env_;
  const std::unique_ptr<env::Strand> strand_ = env_.NewStrand();
  const std::unique_ptr<env::Strand> worker_ = env_.NewStrand();
  LargeWork large_{*strand_, *worker_, 1000, []() -> env::Task { return [] {}; }};
  HeldPeers peers_;
  Pace pace_;
  Term term_;
  std::unique_ptr<CommitRouter> router_;
  std::deque<std::pair<std::string, CommitRouter::CommitDone>> here_;
  std::vector<std::string> answers_;
  std::string last_message_;
  int lookups_ = 0;
  bool holds_lookups_ = false;
  CommitRouter::CommitDone held_lookup_;
  std::size_t discarded_ = 0;
};

using Answers = std::vector<std::string>;

TEST_F(CommitRouterTest, WaitsForALeaderAndGoesThere) {
  Add();
  EXPECT_TRUE(peers_.sent.empty());
  Follow(ReplicaId{2});
  ASSERT_EQ(peers_.sent.size(), 1U);
  EXPECT_EQ(peers_.sent.front().leader, ReplicaId{2});
  AnswerOldest(CommitOutcome{.lsn = Lsn{10}, .refs = {}});
  EXPECT_EQ(answers_, Answers{"committed 10"});
  EXPECT_TRUE(router_->idle());
}

TEST_F(CommitRouterTest, EachAttemptNamesItsTerm) {
  Follow(ReplicaId{2});
  Add();
  EXPECT_EQ(TermOfOldest(), term_);
  Follow(ReplicaId{2});
  AnswerOldest(Error(Code::kNotLeader, "no"));
  EXPECT_EQ(TermOfOldest(), term_);
}

TEST_F(CommitRouterTest, TriesAgainWhereItDidNotLead) {
  Follow(ReplicaId{2});
  Add();
  AnswerOldest(Error(Code::kNotLeader, "no"));
  EXPECT_TRUE(answers_.empty());
  router_->Leading();
  ASSERT_EQ(here_.size(), 1U);
  std::move(here_.front().second)(CommitOutcome{.lsn = Lsn{11}, .refs = {}});
  EXPECT_EQ(answers_, Answers{"committed 11"});
}

TEST_F(CommitRouterTest, ARefusalPromisesNothingWhileALostAttemptMayStillArrive) {
  Follow(ReplicaId{2});
  for (const std::uint64_t detours : {0U, 1U}) {
    Add();
    Reply(Error(Code::kOutcomeUnknown, "the link is cut"));
    peers_.detours = detours;
    router_->Tick();
    AnswerOldest(Error(Code::kConflict, "no"));
  }
  EXPECT_EQ(answers_, (Answers{"conflict", "outcome_unknown"}));
}

TEST_F(CommitRouterTest, NorDoesTheRefusalOfEachReference) {
  Follow(ReplicaId{2});
  for (const std::uint64_t detours : {0U, 1U}) {
    Add();
    Reply(Error(Code::kOutcomeUnknown, "the link is cut"));
    peers_.detours = detours;
    router_->Tick();
    AnswerOldest(CommitOutcome{.lsn = Lsn{}, .refs = {Conflict()}});
  }
  EXPECT_EQ(answers_, (Answers{"committed 0", "outcome_unknown"}));
}

TEST_F(CommitRouterTest, ALostAttemptMayStillWaitForItsPack) {
  Follow(ReplicaId{2});
  for (const bool same_term : {true, false}) {
    Add(/*with_pack=*/true);
    env_.RunUntilIdle();
    Reply(Error(Code::kOutcomeUnknown, "no answer in time"));
    same_term ? router_->Tick() : Follow(ReplicaId{3});
    AnswerOldest(Error(Code::kConflict, "no"));
  }
  EXPECT_EQ(answers_, (Answers{"outcome_unknown", "conflict"}));
}

// The refusal of the old leader may come after the news of the next one.
TEST_F(CommitRouterTest, TriesAtOnceWhereSomebodyLeadsByNow) {
  Follow(ReplicaId{2});
  Add();
  Follow(ReplicaId{3});
  EXPECT_EQ(peers_.sent.size(), 1U);
  AnswerOldest(Error(Code::kUnavailable, "leadership is being handed over"));
  ASSERT_EQ(peers_.sent.size(), 1U);
  EXPECT_EQ(peers_.sent.front().leader, ReplicaId{3});
}

TEST_F(CommitRouterTest, ALostLeaderMayHaveCommittedIt) {
  Follow(ReplicaId{2});
  Add();
  Reply(Error(Code::kOutcomeUnknown, "lost"));
  Follow(ReplicaId{3});
  ASSERT_EQ(peers_.sent.size(), 1U);
  AnswerOldest(Error(Code::kAlreadyExists, "is entry 42 already"));
  EXPECT_EQ(lookups_, 1);
  EXPECT_EQ(answers_, Answers{"committed 42"});
}

TEST_F(CommitRouterTest, ALostAttemptMayBeOlderThanTheWindow) {
  Follow(ReplicaId{2});
  Add();
  Reply(Error(Code::kOutcomeUnknown, "lost"));
  Follow(ReplicaId{3});
  AnswerOldest(SnapshotTooOldError(Lsn{9}, Lsn{50}));
  EXPECT_EQ(answers_, Answers{"committed 42"});
}

// Without a lost attempt the client has used the id before.
TEST_F(CommitRouterTest, AnIdThatWasUsedBeforeIsReported) {
  Follow(ReplicaId{2});
  Add();
  AnswerOldest(Error(Code::kAlreadyExists, "is entry 42 already"));
  EXPECT_EQ(answers_, Answers{"already_exists"});
  EXPECT_EQ(lookups_, 0);
}

TEST_F(CommitRouterTest, ALeaderThatStepsDownSendsItOn) {
  router_->Leading();
  Add();
  ASSERT_EQ(here_.size(), 1U);
  std::move(here_.front().second)(Error(Code::kOutcomeUnknown, "leadership was lost"));
  Follow(ReplicaId{3});
  ASSERT_EQ(peers_.sent.size(), 1U);
  AnswerOldest(CommitOutcome{.lsn = Lsn{12}, .refs = {}});
  EXPECT_EQ(answers_, Answers{"committed 12"});
}

TEST_F(CommitRouterTest, AConflictIsFinal) {
  Follow(ReplicaId{2});
  Add();
  AnswerOldest(SnapshotTooOldError(Lsn{1}, Lsn{2}));
  EXPECT_EQ(answers_, Answers{"conflict"});
}

TEST_F(CommitRouterTest, WhatWaitsCanBeCancelled) {
  const auto interest = Add();
  router_->Withdraw(*interest, false);
  EXPECT_EQ(answers_, Answers{"cancelled"});
  EXPECT_TRUE(router_->idle());
}

TEST_F(CommitRouterTest, WhatIsUnderWayCanOnlyBeGivenUp) {
  Follow(ReplicaId{2});
  const auto interest = Add();
  router_->Withdraw(*interest, false);
  EXPECT_TRUE(answers_.empty());
  router_->Withdraw(*interest, true);
  EXPECT_EQ(answers_, Answers{"outcome_unknown"});
  AnswerOldest(CommitOutcome{.lsn = Lsn{10}, .refs = {}});
  EXPECT_EQ(answers_.size(), 1U);
}

TEST_F(CommitRouterTest, WhatWasGivenUpGoesOnAndIsKnown) {
  Follow(ReplicaId{2});
  router_->Withdraw(*Add(), true);
  const std::string id(kTransactionIdBytes, 'x');
  EXPECT_TRUE(router_->Has(id));
  AnswerOldest(CommitOutcome{.lsn = Lsn{10}, .refs = {}});
  EXPECT_FALSE(router_->Has(id));
}

// The next leader refuses it before it looks for the first attempt.
TEST_F(CommitRouterTest, ARefusalAfterALostLeaderIsNoRefusal) {
  Follow(ReplicaId{2});
  Add();
  Reply(Error(Code::kOutcomeUnknown, "lost"));
  Follow(ReplicaId{3});
  AnswerOldest(Error(Code::kResourceExhausted, "too many wait"));
  EXPECT_TRUE(answers_.empty());
  router_->Tick();
  AnswerOldest(Error(Code::kCorruption, "fenced"));
  EXPECT_EQ(answers_, Answers{"outcome_unknown"});
}

TEST_F(CommitRouterTest, AClientMayLeaveWhileItsPackIsCopied) {
  peers_.holds_packs = true;
  Follow(ReplicaId{2});
  const auto interest = Add(/*with_pack=*/true);
  EXPECT_EQ(peers_.shared, 1U);
  router_->Withdraw(*interest, true);
  EXPECT_EQ(answers_, Answers{"cancelled"});
  EXPECT_EQ(discarded_, 1U);
  std::move(peers_.held)(Ok());
  env_.RunUntilIdle();
  EXPECT_TRUE(peers_.sent.empty());
}

TEST_F(CommitRouterTest, PacksAreOfferedAgain) {
  peers_.holds_packs = true;
  Follow(ReplicaId{2});
  Add(/*with_pack=*/true);
  std::move(peers_.held)(Error(Code::kOutcomeUnknown, "lost"));
  env_.RunUntilIdle();
  peers_.holds_packs = false;
  router_->Tick();
  env_.RunUntilIdle();
  EXPECT_EQ(peers_.shared, 2U);
  EXPECT_EQ(peers_.sent.size(), 1U);
}

TEST_F(CommitRouterTest, AnAnswerAfterTheEndReachesNobody) {
  Follow(ReplicaId{2});
  Add();
  router_->Disconnect();
  router_.reset();
  AnswerOldest(CommitOutcome{.lsn = Lsn{10}, .refs = {}});
  EXPECT_TRUE(answers_.empty());
}

TEST_F(CommitRouterTest, AStopAnswersWhatWaits) {
  Add();
  router_->Close(Error(Code::kUnavailable, "closed"));
  EXPECT_EQ(answers_, Answers{"unavailable"});
  Add();
  EXPECT_EQ(answers_.size(), 2U);
}

// The search waits for a read, and reads are refused when the partition has stopped.
TEST_F(CommitRouterTest, AStopWaitsForNoOutcome) {
  holds_lookups_ = true;
  Follow(ReplicaId{2});
  Add();
  Reply(Error(Code::kOutcomeUnknown, "lost"));
  Follow(ReplicaId{3});
  AnswerOldest(Error(Code::kAlreadyExists, "committed before"));
  ASSERT_EQ(lookups_, 1);
  router_->Close(Error(Code::kUnavailable, "closed"));
  EXPECT_EQ(answers_, Answers{"outcome_unknown"});
  EXPECT_TRUE(router_->idle());
  std::move(held_lookup_)(CommitOutcome{.lsn = Lsn{42}, .refs = {}});
  EXPECT_EQ(answers_.size(), 1U);
}

TEST_F(CommitRouterTest, WaitsLongerWhileASlowMajorityAnswers) {
  Add();
  pace_.Follow({}, {{.alive = true, .round_trip = std::chrono::seconds(2)}});
  env_.Advance(std::chrono::seconds(30));
  router_->Tick();
  EXPECT_TRUE(answers_.empty());
  pace_.Follow({}, {{.alive = false}});
  router_->Tick();
  EXPECT_EQ(answers_, Answers{"unavailable"});
}

TEST_F(CommitRouterTest, ALargeTransactionHasMoreTimeAndIsRepeated) {
  Follow(ReplicaId{2});
  Add(/*with_pack=*/false, 8 << 20);
  EXPECT_TRUE(peers_.sent.empty()) << "it was encoded on the strand";
  env_.Advance(std::chrono::seconds(40));
  ASSERT_EQ(peers_.sent.size(), 1U);
  Follow(ReplicaId{});
  Reply(Error(Code::kOutcomeUnknown, "lost"));
  router_->Tick();

  router_->Leading();
  Follow(ReplicaId{3});  // While it is decoded.
  env_.RunUntilIdle();

  EXPECT_TRUE(here_.empty());
  ASSERT_EQ(peers_.sent.size(), 1U);
  AnswerOldest(Error(Code::kAlreadyExists, "done"));
  EXPECT_EQ(answers_, Answers{"committed 42"});
}

TEST_F(CommitRouterTest, ALargeTransactionPausesBetweenAttempts) {
  Follow(ReplicaId{2});
  Add(/*with_pack=*/false, 8 << 20);
  env_.RunUntilIdle();
  Reply(Error(Code::kUnavailable, "not sent"));
  router_->Tick();
  EXPECT_TRUE(peers_.sent.empty());
  env_.Advance(std::chrono::seconds(1));
  router_->Tick();
  EXPECT_EQ(peers_.sent.size(), 1U);
}

TEST_F(CommitRouterTest, ALargeTransactionIsCancelledWhileItIsEncoded) {
  Follow(ReplicaId{2});
  router_->Withdraw(*Add(/*with_pack=*/true, 2000), /*give_up=*/false);
  env_.RunUntilIdle();
  EXPECT_EQ(answers_, Answers{"cancelled"});
  EXPECT_TRUE(peers_.sent.empty());
  EXPECT_EQ(discarded_, 1U);
}

TEST_F(CommitRouterTest, WaitsLongerForALeaderThatStays) {
  Follow(ReplicaId{2});
  Add();
  for (int attempt = 0; attempt < 2; ++attempt) {
    env_.Advance(std::chrono::seconds(90));
    ASSERT_EQ(peers_.sent.size(), 1U);
    Reply(Error(Code::kOutcomeUnknown, "no answer in time"));
    router_->Tick();
  }
  EXPECT_EQ(answers_, Answers{"outcome_unknown"});
}

TEST_F(CommitRouterTest, NobodyWaitsForEver) {
  Add();
  env_.Advance(std::chrono::seconds(30));
  router_->Tick();
  EXPECT_EQ(answers_, Answers{"unavailable"});
  EXPECT_EQ(last_message_, "no leader can be reached; nothing was done");
}

TEST_F(CommitRouterTest, ATimeoutBesideALeaderNamesItsCause) {
  const auto time_out = [this] {
    env_.RunUntilIdle();
    env_.Advance(std::chrono::seconds(30));
    router_->Tick();
    return last_message_;
  };
  peers_.holds_packs = true;
  Follow(ReplicaId{2});
  Add(/*with_pack=*/true);
  std::move(peers_.held)(Error(Code::kNotFound, "no such file"));
  EXPECT_EQ(time_out(), "too few nodes have taken the pack: no such file; nothing was done");
  Add();
  AnswerOldest(Error(Code::kUnavailable, "not open yet"));
  EXPECT_EQ(time_out(), "the leader has not taken it: not open yet; nothing was done");
}

}  // namespace
}  // namespace quorate::txn::internal
