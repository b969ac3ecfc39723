// The bytes of forwarded transactions and their answers. Earlier releases send and expect exactly these, so a test here
// never changes: a changed message needs a call with a new name.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/fields.h"
#include "base/testing/pinned_bytes.h"
#include "txn/internal/formats/transaction_codec.h"
#include "txn/internal/transaction_state.h"
#include "txn/internal/verification/window_keys.h"

namespace quorate::txn::internal {
namespace {

constexpr RepositoryId kPinned{9};

// Head with default options, a TransactionId and the snapshot.
constexpr std::string_view kPlainHead = "00 00 00 01 00 00  10 69*16  46 ";
// StagedRepository without anything. Changes must name a repository that the transaction has.
constexpr std::string_view kPlainRepositories = " 01 09 00 00 00 00 00 ";

git::ObjectId IdOfByte(char byte, git::ObjectFormat format = git::ObjectFormat::kSha1) {
  return git::ObjectId::FromRaw(format, std::string(git::RawSize(format), byte)).value();
}

// "14 BYTE*20 00 00"
RefValue ValueOfByte(char byte) {
  return {.id = IdOfByte(byte), .peeled = {}, .symref = {}};
}

std::unique_ptr<Transaction::State> NewPinnedState(TransactionOptions options = {}) {
  auto state = std::make_unique<Transaction::State>(
      std::move(options), TransactionId{.bytes = std::string(kTransactionIdBytes, 'i')},
      Snapshot::WithoutView(StorageId{2}, Lsn{70}), SharedStatus::Pin());
  state->repositories.emplace(kPinned, StagedRepository());
  return state;
}

void PinWhole(const Transaction::State& state, const std::string& notation) {
  const std::string bytes = PinnedBytes(notation);
  EXPECT_EQ(HexEncode(EncodeTransaction(state)), HexEncode(bytes));
  const auto read = DecodeTransaction(StorageId{2}, bytes);
  ASSERT_TRUE(read) << read.error().ToString();
  EXPECT_EQ(HexEncode(EncodeTransaction(**read)), HexEncode(bytes));
}

// `staged` are the lists of references, heads, assertions, variables, keys and consumers.
void PinStaged(const Transaction::State& state, const std::string& staged) {
  PinWhole(state, std::string(kPlainHead) + staged + std::string(kPlainRepositories) + "00 00 00");
}

void PinAnswer(const Result<CommitOutcome>& answer, const std::string& notation) {
  const std::string bytes = PinnedBytes(notation);
  EXPECT_EQ(HexEncode(EncodeAnswer(answer)), HexEncode(bytes));
  EXPECT_EQ(HexEncode(EncodeAnswer(DecodeAnswer(bytes))), HexEncode(bytes));
}

TEST(TransactionBytesTest, Options) {
  const std::string rest = " 10 69*16 46  00*6" + std::string(kPlainRepositories) + "00 00 00";
  PinWhole(*NewPinnedState(TransactionOptions{.isolation = Isolation::kSerializable,
                                              .actor = "ann",
                                              .push_options = {"a", "bc"},
                                              .all_or_nothing = false,
                                              .id = "id"}),
           "01 03'ann' 02 01'a' 02'bc' 00 02'id' 00" + rest);
  TransactionOptions of_server;
  of_server.all_or_nothing = false;
  of_server.named_by = NamedBy::kServer;
  PinWhole(*NewPinnedState(of_server), "00 00 00 00 00 01" + rest);
}

TEST(TransactionBytesTest, References) {
  const auto state = NewPinnedState();
  const RefValue tag{.id = IdOfByte(0x22, git::ObjectFormat::kSha256),
                     .peeled = IdOfByte(0x33, git::ObjectFormat::kSha256),
                     .symref = "s"};
  state->refs.push_back(
      StagedRef{.update = RefUpdate{.repository = kPinned,
                                    .name = "a/b",
                                    .expected = RefUpdate::Expectation{ValueOfByte(0x11)},
                                    .value = tag},
                .in_snapshot = ValueOfByte(0x44),
                .parent = "a",
                .children = {"c", "d"},
                .more_children = 7});
  PinStaged(*state,
            "01 09 03'a/b'  01 01 14 11*20 00 00  01 20 22*32 01 20 33*32 01's' "
            "01 14 44*20 00 00  01 01'a'  02 01'c' 01'd'  07  00*5");
}

TEST(TransactionBytesTest, HeadsAndAssertions) {
  const auto state = NewPinnedState();
  state->heads.push_back(StagedHead{.repository = kPinned,
                                    .value = {.id = {}, .peeled = {}, .symref = "main"},
                                    .expected = ValueOfByte(0x11),
                                    .target = HeadTarget::kExistingElseKeep,
                                    .in_snapshot = ValueOfByte(0x22),
                                    .branch_in_snapshot = ValueOfByte(0x33)});
  state->assertions.push_back(Assertion{.repository = kPinned,
                                        .name = "HEAD",
                                        .expected = ValueOfByte(0x44),
                                        .in_snapshot = ValueOfByte(0x55),
                                        .in_new_repository = true});
  PinStaged(*state,
            "00  01 09 14 00*20 00 04'main'  01 14 11*20 00 00  02  14 22*20 00 00 "
            "01 14 33*20 00 00 "
            "01 09 04'HEAD'  01 14 44*20 00 00  01 14 55*20 00 00  01  00*3");
  EXPECT_EQ(static_cast<int>(HeadTarget::kExisting), 1);
}

TEST(TransactionBytesTest, VariablesKeysAndConsumers) {
  const auto state = NewPinnedState();
  state->configs.push_back(StagedConfig{.repository = kPinned,
                                        .name = "a.b",
                                        .expected = std::vector<std::string>{"e"},
                                        .values = {"v", "w"},
                                        .in_snapshot = {"s"}});
  state->keys.push_back(StagedKey{
      .key = "k", .expected = std::optional<std::string>("e"), .value = "v", .in_snapshot = "s"});
  const Consumer before{.repository = RepositoryId{2},
                        .name = "b",
                        .acknowledged = Lsn{3},
                        .created = Lsn{4},
                        .lost_first = Lsn{5},
                        .lost_last = Lsn{6}};
  state->consumers.push_back(StagedConsumer{.repository = kPinned,
                                            .name = "ci",
                                            .in_snapshot = before,
                                            .value = Consumer{.repository = kPinned, .name = "a"}});
  PinStaged(*state,
            "00*3  01 09 03'a.b' 01 01 01'e' 02 01'v' 01'w' 01 01's' "
            "01 01'k' 01 01 01'e' 01 01'v' 01 01's' "
            "01 09 02'ci'  01 02 01'b' 03 04 05 06  01 09 01'a' 00*4");
}

TEST(TransactionBytesTest, RepositoriesReadsAndPacks) {
  const auto state = NewPinnedState();
  StagedRepository& repository = state->repositories[kPinned];
  repository.in_snapshot = RepositoryInfo{.id = RepositoryId{3},
                                          .format = git::ObjectFormat::kSha256,
                                          .created = Lsn{4},
                                          .head = ValueOfByte(0x11),
                                          .ref_version = Lsn{5}};
  repository.erase = true;
  repository.create = RepositoryCreate{
      .repository = RepositoryId{6}, .format = git::ObjectFormat::kSha1, .default_branch = "main"};
  state->repositories[RepositoryId{10}].changed = true;
  state->repositories[RepositoryId{11}].asserted = true;
  state->prefix_reads.insert("p");
  state->reads.Add("r");
  state->reads.Seal();
  Sha256Digest digest;
  digest.bytes.fill(0x22);
  // Read as a PackOfTransaction.
  objects::PackRecord pack{.digest = digest, .size = 7, .objects = 8, .inline_bytes = "PACK"};
  state->packs.push_back(
      {.repository = kPinned, .pack = UnloggedPack(NewRemotePack(std::move(pack)))});
  PinWhole(*state, std::string(kPlainHead) +
                       "00*6  03 09 01 03 02 04 14 11*20 00 00 05  01  01 06 01 04'main' 00 00 "
                       "0a 00 00 00 01 00  0b 00 00 00 00 01 "
                       "01 01'p'  01 01'r'  01 09 20 22*32 07 08 04'PACK'");
}

// From cluster version 4 on.
TEST(TransactionBytesTest, Usage) {
  const auto state = NewPinnedState();
  state->usage = StagedUsage{
      .in_snapshot = "7",
      .usage = {.bytes = 7,
                .limits = {ByteLimit{.subject = "t", .bytes = 9, .used_elsewhere = 1}}}};
  PinWhole(*state, std::string(kPlainHead) + "00*6" + std::string(kPlainRepositories) +
                       "00 00 00  00 00  01 01'7' 07 01 01't' 09 01");
}

// The leader compares these keys of the follower's reads with those of its own conflict window.
TEST(TransactionBytesTest, KeysOfReads) {
  EXPECT_EQ(RefWindowKey(kPinned, "a"), PinnedBytes("'R' 00*7 09 'a'"));
  EXPECT_EQ(HeadWindowKey(kPinned), PinnedBytes("'H' 00*7 09"));
  EXPECT_EQ(RepositoryWindowKey(kPinned), PinnedBytes("'I' 00*7 09"));
  EXPECT_EQ(ConfigWindowKey(kPinned, "a"), PinnedBytes("'C' 00*7 09 'a'"));
  EXPECT_EQ(ConsumerWindowKey(kPinned, "a"), PinnedBytes("'P' 00*7 09 'a'"));
  EXPECT_EQ(UserWindowKey("a"), "Ka");
}

TEST(TransactionBytesTest, Answers) {
  const Conflict conflict{
      .kind = Conflict::Kind::kReadChanged,
      .key = ConflictKey{.kind = ConflictKey::Kind::kKey, .repository = kPinned, .name = "k"},
      .expected = ValueOfByte(0x11),
      .found = ValueOfByte(0x22),
      .winner = Conflict::Winner{.lsn = Lsn{8}, .transaction = {.bytes = "w"}}};
  const std::string lost = " 02 03 09 01'k' 01 14 11*20 00 00 01 14 22*20 00 00 01 08 01'w' ";
  PinAnswer(CommitOutcome{.lsn = Lsn{5}, .refs = {std::nullopt, conflict}, .term = Term{34}},
            "01 05 02 00 01" + lost + "0b 02'34' 00 00");
  PinAnswer(Error(Code::kNotLeader, "ask 2"), "00 00 00 04 05'ask 2' 00 00");

  // The receiver makes the text of these errors from their data.
  const auto text_of = [](const Error& error) { return HexEncode(EncodeFields(error.message())); };
  Conflicts conflicts;
  conflicts.all = {conflict};
  conflicts.refs = {std::nullopt};
  const Error refused = ConflictError(conflicts);
  PinAnswer(refused, "00 00 01 00 03 " + text_of(refused) + " 01" + lost + "00");
  const Error too_old = SnapshotTooOldError(Lsn{6}, Lsn{7});
  PinAnswer(too_old, "00 00 00 03 " + text_of(too_old) + " 00 01 06 07");
}

TEST(TransactionBytesTest, NumbersOfEnumerations) {
  const auto expect = [](const auto& values, std::string_view notation) {
    EXPECT_EQ(HexEncode(EncodeFields(values)), HexEncode(PinnedBytes(notation)));
  };
  expect(std::vector{Code::kInvalidArgument, Code::kNotFound, Code::kAlreadyExists, Code::kConflict,
                     Code::kNotLeader, Code::kUnavailable, Code::kOutcomeUnknown,
                     Code::kDeadlineExceeded, Code::kCancelled, Code::kResourceExhausted,
                     Code::kCorruption, Code::kInternal},
         "0c  00 01 02 03 04 05 06 07 08 09 0a 0b");
  using Kind = Conflict::Kind;
  expect(std::vector{Kind::kValueChanged, Kind::kNameConflict, Kind::kReadChanged,
                     Kind::kRepositoryGone, Kind::kRepositoryExists},
         "05  00 01 02 03 04");
  using Key = ConflictKey::Kind;
  expect(
      std::vector{Key::kRef, Key::kHead, Key::kRepository, Key::kKey, Key::kConfig, Key::kConsumer},
      "06  00 01 02 03 04 05");
}

TEST(TransactionBytesTest, TheTermOfAnAttempt) {
  const std::string bytes = BindToTerm("txn", Term{7});
  EXPECT_EQ(HexEncode(bytes), HexEncode(PinnedBytes("ff*10 07 'txn'")));
}

}  // namespace
}  // namespace quorate::txn::internal
