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
    const std::string prefix = internal::PartitionPrefix(World::kStorageId);
    const Snapshot now = Now();
    int copies = 0;
    for (const auto at =
             now.view().NewIterator(kv::Family::kState, prefix, internal::PrefixEnd(prefix));
         at->Valid(); at->Next()) {
      copies += at->value().contains(text) ? 1 : 0;
    }
    return copies;
  }

  std::uint64_t epoch_ = 0;
  int refs_ = 0;
  World world_{NewLocalMode(), std::nullopt, Options()};
};

TEST_F(PushOptionsTest, TheyAreStoredOnce) {
  const Lsn once = Push({kOne, kOne, kOne}, {"", "once"}).value();
  const Lsn without = Push({kOne}, {}).value();

  EXPECT_EQ(Copies("once"), 1);
  EXPECT_EQ(Now().PushOptionsOf(kOne, once).value(), (Texts{"", "once"}));
  EXPECT_EQ(Now().PushOptionsOf(kOne, without).value(), Texts());
  EXPECT_EQ(Now().PushOptionsOf(kOther, once).value(), Texts());
  EXPECT_EQ(Audit(world_), Texts());
}

TEST_F(PushOptionsTest, AnEntryWithAnEpochKeepsThem) {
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
  const Lsn lsn = Push({kOne, kOther}, {"secret"}).value();
  Transaction erase = Begin({});
  ASSERT_TRUE(erase.StageRepositoryDelete(kOne));
  ASSERT_TRUE(Commit(std::move(erase)));

  EXPECT_EQ(Copies("secret"), 1);
  EXPECT_EQ(Now().PushOptionsOf(kOther, lsn).value(), Texts{"secret"});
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
