#include "archive/write/expiry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/format/inventory.h"
#include "archive/testing/archive_fixture.h"
#include "archive/write/renew.h"

namespace quorate::archive {
namespace {

using std::chrono::days;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ExpiryTest : public ArchiveFixture {
 protected:
  static constexpr days kKeep{30};

  // Runs the archiver on a day until it has written so many bases in all.
  void ArchiveOn(int day, int bases) {
    world_.clock.ahead = days(day);
    Start(kKeep);
    EXPECT_TRUE(Eventually([&] { return world_.logger.Count("base written") >= bases; }));
    Finish();
    EXPECT_EQ(world_.logger.Count("base written"), bases);
  }
  // After each file the rest must be whole. Returns how many it has deleted.
  std::size_t Expire() {
    const auto [plan, refusals] = Plan();
    EXPECT_THAT(refusals, IsEmpty());
    for (const ListedFile& file : plan) {
      EXPECT_TRUE(files_.Remove(file.name));
      EXPECT_THAT(FindDamage(), ::testing::IsEmpty()) << "without " << file.name;
    }
    return plan.size();
  }
  ExpiryPlan Plan() const {
    return PlanExpiry(files_, (world_.clock.WallUnix() - kKeep) / std::chrono::seconds(1),
                      witnesses_)
        .value();
  }
  void ExpectRefusal(PartitionId kept, const std::string& reason) const {
    const ExpiryPlan plan = Plan();
    EXPECT_THAT(plan.refusals, ElementsAre(HasSubstr(reason)));
    EXPECT_EQ(CountPacks(plan, kept), 0);
  }
  static std::ptrdiff_t CountPacks(const ExpiryPlan& plan, PartitionId partition) {
    return std::ranges::count_if(plan.files, [partition](const ListedFile& file) {
      return file.name.starts_with(FolderOf(partition)) && file.name.ends_with(".pack");
    });
  }
  // Leaves a repository with two segments and a base, on the day when that replaces them.
  PartitionId ArchiveWithBase(const std::string& name) {
    const Handle repository = world_.Create(name).value();
    world_.clock.ahead = days(day_);
    const git::ObjectId first = Push(*repository, "first");
    ArchiveAll();
    Push(*repository, "second", {first});
    ArchiveAll();
    ArchiveOn(day_ + 31, world_.logger.Count("base written") + 1);
    world_.clock.ahead = days(day_ += 62);
    return repository->partition();
  }

  ExpiryWitnesses witnesses_{.trial = NewTrial()};
  int day_ = 0;
};

TEST_F(ExpiryTest, EveryMomentOfTheRetentionTimeStays) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId forced_away = Push(*repository, "day 0");
  const std::int64_t day_0 = Now();
  ArchiveOn(0, 0);
  const git::ObjectId based = Push(*repository, "day 0, later");
  ArchiveOn(0, 0);
  ArchiveOn(29, 0);
  ArchiveOn(31, 1);
  Expire();
  EXPECT_EQ(FilesOf(repository->partition(), ".changes").size(), 2U) << "day 1 needs them";

  world_.clock.ahead = days(40);
  const std::int64_t day_40 = Now();
  const git::ObjectId last = Push(*repository, "day 40", {based});
  ArchiveOn(40, 1);
  ArchiveOn(62, 1);
  EXPECT_GT(Expire(), 0U);
  EXPECT_EQ(FilesOf(repository->partition(), "").size(), 4U)
      << "the base and one segment, with their packs";

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), last);
  EXPECT_FALSE(RestoredHas("a", forced_away));
  EXPECT_TRUE(Restore({.unix_micros = day_40})["a"].end);
  EXPECT_EQ(RestoredMain("a"), based);
  EXPECT_EQ(ReadContents(files_, {.unix_micros = day_0}).error().code(), Code::kNotFound);
}

TEST_F(ExpiryTest, APurgeIsFollowedByABaseAndItsCopyExpires) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId secret = Push(*repository, "password");
  const git::ObjectId clean = Push(*repository, "clean");
  Fork("a", "fork", clean);
  ArchiveOn(0, 0);
  const std::string pack = FilesOf(repository->partition(), ".pack").front();
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository->partition(), {secret},
                          world_.clock.WallUnix(), {}));
  ArchiveOn(1, 2);
  ArchiveOn(32, 2);
  Expire();

  EXPECT_FALSE(files_.Read(pack)) << "the fork no longer needs it";
  EXPECT_TRUE(Restore()["fork"].end);
  EXPECT_EQ(RestoredMain("fork"), clean);
}

TEST_F(ExpiryTest, NoForkOfAForkKeepsAPurgedObject) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId secret = Push(*repository, "password");
  const git::ObjectId clean = Push(*repository, "clean");
  Fork("a", "b", clean);
  Fork("b", "c", clean);
  ArchiveOn(0, 0);
  const std::string pack = FilesOf(repository->partition(), ".pack").front();
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository->partition(), {secret},
                          world_.clock.WallUnix(), {}));
  ArchiveOn(1, 3);
  ArchiveOn(32, 3);
  Expire();

  EXPECT_FALSE(files_.Read(pack));
  EXPECT_TRUE(Restore()["c"].end);
  EXPECT_EQ(RestoredMain("c"), clean);
}

TEST_F(ExpiryTest, ADamagedBaseReplacesNothing) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveOn(0, 0);
  const git::ObjectId second = Push(*repository, "second", {first});
  ArchiveOn(0, 0);
  const std::vector<std::string> before = FilesOf(repository->partition(), ".pack");
  ArchiveOn(31, 1);
  for (const std::string& pack : FilesOf(repository->partition(), ".pack")) {
    if (std::ranges::count(before, pack) == 0) {
      ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + pack, "rotten"));
    }
  }
  world_.clock.ahead = days(62);
  const auto [plan, refusals] = Plan();
  EXPECT_THAT(refusals, ElementsAre(HasSubstr("its bytes have changed")));
  for (const ListedFile& file : plan) {
    ASSERT_TRUE(files_.Remove(file.name));
  }

  EXPECT_TRUE(Restore()["a"].end);
  EXPECT_EQ(RestoredMain("a"), second);
}

TEST_F(ExpiryTest, ABaseWithoutItsObjectsReplacesNothingAndStopsNoOther) {
  const PartitionId bad = ArchiveWithBase("bad");
  const PartitionId good = ArchiveWithBase("good");
  Rewrite(bad, FilesOf(bad, ".base").front(), [](Segment& base) { base.pack_file.clear(); });

  ExpectRefusal(bad, "is missing");
  EXPECT_EQ(CountPacks(Plan(), good), 2);
}

TEST_F(ExpiryTest, ABaseMustAgreeWithTheSegmentThatItReplaces) {
  const PartitionId partition = ArchiveWithBase("a");
  Rewrite(partition, FilesOf(partition, ".base").front(), [](Segment& base) {
    base.changes.front().moves.pop_back();
    base.refs_digest = Sha256("").ToHex();
  });
  ExpectRefusal(partition, "its references differ");
}

TEST_F(ExpiryTest, ABaseThatDoesNotFitReplacesNothing) {
  const PartitionId partition = ArchiveWithBase("a");
  witnesses_.trial = [](const TrialRequest&) { return Error(Code::kResourceExhausted, "no room"); };
  ExpectRefusal(partition, "a: no room");
}

TEST_F(ExpiryTest, AFormerTimelineStaysUnlessTheNextOneIsRestored) {
  const Handle repository = world_.Create("a").value();
  const PartitionId partition = repository->partition();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveAll();
  ASSERT_TRUE(
      world_.files.WriteFile(target_ + "/" + FilesOf(partition, ".changes").front(), "rotten"));
  Push(*repository, "second", {first});
  ArchiveAll();
  world_.clock.ahead = days(31);
  EXPECT_EQ(CountPacks(Plan(), partition), 1);

  Rewrite(partition, FilesOf(partition, ".changes").back(),
          [](Segment& start) { start.refs_digest.clear(); });
  ExpectRefusal(partition, "unfinished");
}

TEST_F(ExpiryTest, ADeletedRepositoryExpiresExceptForWhatItsForkNeeds) {
  Handle origin = world_.Create("a").value();
  const PartitionId partition = origin->partition();
  const git::ObjectId main = Push(*origin, "shared");
  origin.reset();
  Fork("a", "fork", main);
  ArchiveOn(0, 0);
  ASSERT_TRUE(world_.Delete("a"));
  ArchiveOn(10, 0);
  EXPECT_TRUE(TakeInventory(files_, 100)->repositories.front().to);

  world_.clock.ahead = days(39);
  Expire();
  EXPECT_EQ(FilesOf(partition, "").size(), 2U);
  world_.clock.ahead = days(41);
  witnesses_.is_live = [](PartitionId) { return true; };
  ExpectRefusal(partition, "no manifest lists it");
  witnesses_.is_live = ExpiryWitnesses().is_live;

  // A read error that passes must not cost the fork its objects.
  const std::string start =
      target_ + "/" + FilesOf(world_.Find("fork").value()->partition(), ".changes").front();
  const std::string bytes = world_.files.ReadFile(start).value();
  ASSERT_TRUE(world_.files.WriteFile(start, ""));
  ExpectRefusal(partition, "fork: ");
  ASSERT_TRUE(world_.files.WriteFile(start, bytes));

  Expire();
  EXPECT_THAT(FilesOf(partition, ""), ::testing::ElementsAre(::testing::EndsWith(".pack")));
  EXPECT_TRUE(Restore()["fork"].end);
  EXPECT_EQ(RestoredMain("fork"), main);
}

TEST_F(ExpiryTest, ADamagedForkKeepsOnlyThePacksOfItsOrigins) {
  const PartitionId other = ArchiveWithBase("other");
  const PartitionId origin = ArchiveWithBase("a");
  const git::ObjectId main = Push(*world_.Find("a").value(), "third");
  Fork("a", "b", main);
  const Handle fork = Fork("b", "c", main);
  ArchiveAll();
  ASSERT_TRUE(
      world_.files.WriteFile(target_ + "/" + FilesOf(fork->partition(), ".changes").front(), ""));
  ExpectRefusal(origin, "c: ");
  EXPECT_EQ(CountPacks(Plan(), other), 2);

  ASSERT_TRUE(Renew(files_, *world_.node, *fork, world_.clock.WallUnix(), {}));
  const ExpiryPlan cured = Plan();
  EXPECT_THAT(cured.refusals, IsEmpty());
  EXPECT_EQ(CountPacks(cured, origin), 0);
}

TEST_F(ExpiryTest, ADamagedBaseOfADeletedRepositoryIsNoRefusal) {
  const PartitionId partition = ArchiveWithBase("a");
  Rewrite(partition, FilesOf(partition, ".base").front(),
          [](Segment& base) { base.pack_file.clear(); });
  ASSERT_TRUE(world_.Delete("a"));
  ArchiveAll();

  const ExpiryPlan plan = Plan();
  EXPECT_THAT(plan.refusals, IsEmpty());
  EXPECT_EQ(CountPacks(plan, partition), 0);
}

TEST_F(ExpiryTest, AnInterruptedRunKeepsItsProofsAndNoRepositoryHoldsUpAnother) {
  const PartitionId away = ArchiveWithBase("away");
  const PartitionId proven = ArchiveWithBase("proven");
  const PartitionId last = ArchiveWithBase("last");
  std::int64_t now = Now() / 1'000'000;
  const std::int64_t since = now - std::chrono::seconds(kKeep).count();
  std::map<std::string, Code> failing = {{"away", Code::kUnavailable}, {"last", Code::kCancelled}};
  std::vector<std::string> tried;
  const ExpiryWitnesses slow{.trial = [&](const TrialRequest& request) -> Result<TrialReport> {
    now += 3600;
    const std::string& name = tried.emplace_back(request.repository.name);
    return failing.contains(name) ? Error(failing.at(name), "as told") : witnesses_.trial(request);
  }};
  const auto run = [&] {
    return archive::Expire(
        files_, since, slow, [&now] { return now; }, [](const ListedFile&) {});
  };
  EXPECT_EQ(run().error().code(), Code::kCancelled);
  EXPECT_THAT(FindDamage(), IsEmpty());
  failing.erase("last");
  EXPECT_EQ(run().error().code(), Code::kUnavailable);

  EXPECT_THAT(tried, ElementsAre("away", "proven", "last", "away", "last"));
  EXPECT_EQ(FilesOf(away, ".pack").size(), 3U);
  EXPECT_EQ(FilesOf(proven, ".pack").size(), 1U);
  EXPECT_EQ(FilesOf(last, ".pack").size(), 1U);
}

TEST_F(ExpiryTest, NothingExpiresWhileTheManifestIsDamaged) {
  Push(*world_.Create("a").value(), "first");
  ArchiveOn(0, 0);
  ASSERT_TRUE(world_.files.WriteFile(target_ + "/" + ListServerFiles(files_)->back().path(), "x"));

  EXPECT_EQ(PlanExpiry(files_, Now() / 1'000'000 + 10, witnesses_).error().code(),
            Code::kCorruption);
}

TEST(KeepTest, IsATimeSpanOrEmpty) {
  EXPECT_EQ(ParseKeep("").value().count(), 0);
  EXPECT_EQ(ParseKeep("30d").value(), days(30));
  EXPECT_EQ(ParseKeep("90s").value().count(), 90);
  for (const char* const text : {"30", "0d", "0s", "-1d", "1m"}) {
    EXPECT_FALSE(ParseKeep(text)) << text;
  }
}

}  // namespace
}  // namespace quorate::archive
