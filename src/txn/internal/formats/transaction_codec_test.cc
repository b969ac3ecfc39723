#include "txn/internal/formats/transaction_codec.h"

#include <gtest/gtest.h>

#include <string>

#include "txn/internal/transaction_state.h"
#include "txn/testing/test_ids.h"

namespace quorate::txn::internal {
namespace {

git::ObjectId Id(char digit) {
  return git::ObjectId::FromHex(git::ObjectFormat::kSha1, std::string(40, digit)).value();
}

RefValue Value(char digit) {
  return {.id = Id(digit), .peeled = {}, .symref = {}};
}

// Every kind of thing that can be staged.
std::unique_ptr<Transaction::State> Staged() {
  auto state = std::make_unique<Transaction::State>(
      TransactionOptions{.isolation = Isolation::kSerializable,
                         .actor = "ann",
                         .push_options = {"ci.skip"},
                         .all_or_nothing = false,
                         .id = {}},
      TransactionId{.bytes = std::string(kTransactionIdBytes, 'i')},
      Snapshot::WithoutView(StorageId{2}, Lsn{70}), SharedStatus::Pin());
  StagedRef ref;
  ref.update = {.repository = kTestRepo,
                .name = "refs/heads/a/b",
                .expected = RefUpdate::Expectation{std::nullopt},
                .value = Value('1')};
  ref.parent = "refs/heads/a";
  ref.children = {"refs/heads/a/b/c"};
  ref.more_children = 7;
  state->refs.push_back(std::move(ref));
  state->heads.push_back({.repository = kTestRepo,
                          .value = {.id = {}, .peeled = {}, .symref = "refs/heads/main"},
                          .expected = Value('2'),
                          .target = HeadTarget::kExisting,
                          .in_snapshot = Value('3'),
                          .branch_in_snapshot = Value('4')});
  state->assertions.push_back({.repository = kTestRepo,
                               .name = "HEAD",
                               .expected = std::nullopt,
                               .in_snapshot = Value('5'),
                               .in_new_repository = true});
  state->configs.push_back({.repository = kTestRepo,
                            .name = "core.x",
                            .expected = std::vector<std::string>{},
                            .values = {"1", ""},
                            .in_snapshot = {"0"}});
  state->keys.push_back(
      {.key = "k", .expected = std::optional<std::string>(), .value = "v", .in_snapshot = {}});
  state->consumers.push_back(
      {.repository = kTestRepo,
       .name = "ci",
       .in_snapshot = std::nullopt,
       .value = Consumer{.repository = kTestRepo, .name = "ci", .acknowledged = Lsn{9}}});
  StagedRepository& repository = state->repositories[kTestRepo];
  repository.in_snapshot =
      RepositoryInfo{.id = kTestRepo, .created = Lsn{6}, .head = Value('6'), .ref_version = Lsn{7}};
  repository.changed = true;
  state->reads.Add("read");
  state->reads.Seal();
  state->prefix_reads.insert("prefix");
  objects::PackRecord pack{
      .digest = Sha256("PACK"), .size = 4, .objects = 1, .inline_bytes = "PACK"};
  state->packs.push_back(
      {.repository = kTestRepo, .pack = UnloggedPack(NewRemotePack(std::move(pack)))});
  return state;
}

TEST(TransactionCodecTest, ATransactionComesBackAsItWas) {
  const std::string bytes = EncodeTransaction(*Staged());
  const auto read = DecodeTransaction(StorageId{2}, bytes);
  ASSERT_TRUE(read) << read.error().ToString();
  const Transaction::State& state = **read;
  EXPECT_EQ(EncodeTransaction(state), bytes);
  EXPECT_EQ(state.snapshot.lsn(), Lsn{70});
  EXPECT_EQ(state.options.isolation, Isolation::kSerializable);
  EXPECT_FALSE(state.options.all_or_nothing);
  EXPECT_EQ(state.refs.at(0).update.value, Value('1'));
  EXPECT_FALSE(state.refs.at(0).update.expected->value);
  EXPECT_EQ(state.refs.at(0).more_children, 7U);
  EXPECT_EQ(state.heads.at(0).value.symref, "refs/heads/main");
  EXPECT_TRUE(state.reads.MayContain("read"));
  EXPECT_EQ(state.packs.at(0).pack.record().inline_bytes, "PACK");
}

TEST(TransactionCodecTest, AForwardedTransactionKeepsItsEpoch) {
  const auto state = Staged();
  state->epoch = 300;
  const auto read =
      DecodeTransaction(StorageId{2}, BindToTerm(EncodeTransaction(*state), Term{200}));
  ASSERT_TRUE(read) << read.error().ToString();
  EXPECT_EQ((*read)->epoch, 300U);
  EXPECT_EQ((*read)->only_in, Term{200});
}

TEST(TransactionCodecTest, DamagedBytesAreRefused) {
  const std::string bytes = EncodeTransaction(*Staged());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    const auto read = DecodeTransaction(StorageId{2}, bytes.substr(0, size));
    ASSERT_FALSE(read) << size;
    EXPECT_EQ(read.error().code(), Code::kInvalidArgument);
  }
}

// Verification looks its repository up.
TEST(TransactionCodecTest, AChangeOfAnUnknownRepositoryIsRefused) {
  const auto state = Staged();
  state->repositories.clear();
  EXPECT_FALSE(DecodeTransaction(StorageId{2}, EncodeTransaction(*state)));
}

TEST(TransactionCodecTest, AnswersKeepTheirData) {
  const Conflict conflict{.kind = Conflict::Kind::kNameConflict,
                          .key = {ConflictKey::Kind::kRef, kTestRepo, "refs/heads/a"},
                          .expected = Value('1'),
                          .found = {},
                          .winner = Conflict::Winner{Lsn{8}, {.bytes = std::string(16, 'w')}}};
  const Result<CommitOutcome> outcome = DecodeAnswer(EncodeAnswer(
      CommitOutcome{.lsn = Lsn{5}, .refs = {std::nullopt, conflict}, .term = Term{3}}));
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->lsn, Lsn{5});
  EXPECT_EQ(outcome->term, Term{3});
  EXPECT_EQ(outcome->refs.at(1)->ToString(), conflict.ToString());

  Conflicts conflicts;
  conflicts.all = {conflict};
  conflicts.refs = {conflict};
  const Error refused = ConflictError(conflicts);
  const Result<CommitOutcome> refusal = DecodeAnswer(EncodeAnswer(refused));
  EXPECT_EQ(refusal.error().message(), refused.message());
  EXPECT_EQ(ConflictOf(refusal.error())->refs.at(0)->key, conflict.key);

  const Result<CommitOutcome> old = DecodeAnswer(EncodeAnswer(SnapshotTooOldError(Lsn{1}, Lsn{2})));
  EXPECT_EQ(SnapshotTooOldOf(old.error())->floor, Lsn{2});
  EXPECT_EQ(DecodeAnswer(EncodeAnswer(Error(Code::kNotLeader, "x"))).error().code(),
            Code::kNotLeader);
  EXPECT_EQ(DecodeAnswer("junk").error().code(), Code::kOutcomeUnknown);
}

}  // namespace
}  // namespace quorate::txn::internal
