// How the history stores push options, and how it is read piece by piece.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "txn/internal/formats/state_keys.h"
#include "txn/testing/audit.h"
#include "txn/testing/world.h"

namespace quorate::txn {
namespace {

class PushOptionsTest : public ::testing::Test {
 protected:
  static constexpr RepositoryId kOne{1};
  static constexpr RepositoryId kOther{2};
  using Texts = std::vector<std::string>;

  TransactionManagerOptions Options() {
    TransactionManagerOptions options = WithoutTail();
    options.entry_bytes_max = 100'000;
    options.stores_options_once = [this] { return once_; };
    options.epoch = [this] { return epoch_; };
    return options;
  }

  void SetUp() override {
    ASSERT_TRUE(world_.Open());
    world_.Run();
    Transaction create = Begin({});
    for (const RepositoryId repository : {kOne, kOther}) {
      ASSERT_TRUE(
          create.StageRepositoryCreate(repository, git::ObjectFormat::kSha1, "refs/heads/main"));
    }
    ASSERT_TRUE(Commit(std::move(create)));
  }

  Transaction Begin(Texts push_options) {
    TransactionOptions options;
    options.push_options = std::move(push_options);
    return world_.manager().Begin(std::move(options)).value();
  }

  Result<Lsn> Commit(Transaction transaction) {
    Result<Lsn> lsn = Error(Code::kInternal, "no answer");
    world_.manager().Commit(std::move(transaction), [&lsn](const Result<CommitOutcome>& outcome) {
      lsn = outcome ? Result<Lsn>(outcome->lsn) : outcome.error();
    });
    world_.Run();
    return lsn;
  }

  // Creates a reference in each of `repositories`. They are numbered through all pushes.
  Result<Lsn> Push(const std::vector<RepositoryId>& repositories, Texts push_options) {
    Transaction push = Begin(std::move(push_options));
    for (const RepositoryId repository : repositories) {
      QUORATE_TRY(push.StageRef({.repository = repository,
                                 .name = "refs/heads/" + std::to_string(++refs_),
                                 .expected = {},
                                 .value = ValueOf('A')}));
    }
    return Commit(std::move(push));
  }

  Snapshot Now() { return world_.manager().LocalSnapshot().value(); }

  // How many values of the state contain `text`.
  int Copies(const std::string& text) {
    const std::string prefix = internal::PartitionPrefix(World::kPartition);
    const Snapshot now = Now();
    int copies = 0;
    for (const auto at =
             now.view().NewIterator(kv::Family::kState, prefix, internal::PrefixEnd(prefix));
         at->Valid(); at->Next()) {
      copies += at->value().find(text) != std::string::npos ? 1 : 0;
    }
    return copies;
  }

  bool once_ = false;
  std::uint64_t epoch_ = 0;
  int refs_ = 0;
  World world_{NewLocalMode(), std::nullopt, Options()};
};

TEST_F(PushOptionsTest, BothFormsAreReadAlike) {
  const Lsn former = Push({kOne, kOne, kOne}, {"former", ""}).value();
  once_ = true;
  const Lsn once = Push({kOne, kOne, kOne}, {"", "once"}).value();
  const Lsn without = Push({kOne}, {}).value();

  EXPECT_EQ(Copies("former"), 3);
  EXPECT_EQ(Copies("once"), 1);
  EXPECT_EQ(Now().PushOptionsOf(kOne, former).value(), (Texts{"former", ""}));
  EXPECT_EQ(Now().PushOptionsOf(kOne, once).value(), (Texts{"", "once"}));
  EXPECT_EQ(Now().PushOptionsOf(kOne, without).value(), Texts());
  EXPECT_EQ(Now().PushOptionsOf(kOther, former).value(), Texts());
  EXPECT_EQ(Now().PushOptionsOf(kOther, once).value(), Texts());
  // It applies the log to an empty state, with no knowledge of the cluster version.
  EXPECT_EQ(Audit(world_), Texts());
}

TEST_F(PushOptionsTest, AnEntryWithAnEpochKeepsThem) {
  once_ = true;
  ASSERT_TRUE(Push({kOne}, {}));
  epoch_ = 7;
  const Lsn first = Push({kOne, kOne}, {"once"}).value();
  ASSERT_TRUE(Push({kOne}, {}));
  epoch_ = 9;
  const Lsn later = Push({kOne}, {}).value();

  EXPECT_EQ(Copies("once"), 1);
  EXPECT_EQ(Now().FindEpochStart(1).value(), first);
  EXPECT_EQ(Now().FindEpochStart(7).value(), first);
  EXPECT_EQ(Now().FindEpochStart(8).value(), later);
  EXPECT_EQ(Now().FindEpochStart(10).value(), std::nullopt);
  EXPECT_EQ(Audit(world_), Texts());
}

TEST_F(PushOptionsTest, TheyGoWithTheirRepository) {
  once_ = true;
  const Lsn lsn = Push({kOne, kOther}, {"secret"}).value();
  Transaction erase = Begin({});
  ASSERT_TRUE(erase.StageRepositoryDelete(kOne));
  ASSERT_TRUE(Commit(std::move(erase)));

  EXPECT_EQ(Copies("secret"), 1);
  EXPECT_EQ(Now().PushOptionsOf(kOther, lsn).value(), Texts{"secret"});
}

// An empty option takes space, too.
TEST_F(PushOptionsTest, TooManyCopiesAreRefused) {
  const std::vector<RepositoryId> many(101, kOne);
  for (const Texts& options : {Texts{std::string(1000, 'o')}, Texts(250, "")}) {
    once_ = false;
    const Result<Lsn> refused = Push(many, options);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), Code::kInvalidArgument);
    EXPECT_THAT(refused.error().message(), testing::HasSubstr("may be 100000 at most"));
    once_ = true;
    EXPECT_TRUE(Push(many, options));
  }
}

TEST_F(PushOptionsTest, EventsAreReadInPiecesOfAnySize) {
  const Lsn lsn = Push({kOther, kOne, kOne, kOther, kOther, kOther, kOne, kOther}, {"o"}).value();
  ASSERT_TRUE(Push({kOne}, {}));
  const Snapshot now = Now();

  for (const std::size_t size : {std::size_t{1}, std::size_t{2}, std::size_t{3}, SIZE_MAX}) {
    Texts names;
    for (auto piece = now.EventsFrom(kOne, lsn, 0, size).value(); !piece.empty();
         piece = now.EventsFrom(kOne, lsn, piece.back().index + 1, size).value()) {
      EXPECT_LE(piece.size(), size);
      for (const RefEvent& event : piece) {
        names.push_back(event.name);
      }
    }
    EXPECT_EQ(names, (Texts{"refs/heads/2", "refs/heads/3", "refs/heads/7"})) << size;
  }
  EXPECT_TRUE(now.EventsFrom(kOne, Lsn{lsn.value - 1}, 0, 10)->empty());
}

}  // namespace
}  // namespace quorate::txn
