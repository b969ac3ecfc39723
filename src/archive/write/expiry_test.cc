#include "archive/write/expiry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/contents/dating.h"
#include "archive/contents/inventory.h"
#include "archive/contents/restore_test_index.h"
#include "archive/contents/restore_test_records.h"
#include "archive/testing/archive_fixture.h"
#include "archive/write/renew.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/versions.h"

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
    world_.PassTo(days(day));
    Start(kKeep);
    EXPECT_TRUE(Eventually([&] { return world_.logger.Count("base written") >= bases; }));
    Finish();
    EXPECT_EQ(world_.logger.Count("base written"), bases);
  }
  // After each file the rest must be whole. Returns how many it has deleted.
  std::size_t Expire() {
    const auto [plan, refusals, since] = Plan();
    EXPECT_THAT(refusals, IsEmpty());
    for (const ListedFile& file : plan) {
      EXPECT_TRUE(files_.Remove(file.name));
      EXPECT_THAT(FindDamage(), ::testing::IsEmpty()) << "without " << file.name;
    }
    return plan.size();
  }
  ExpiryPlan Plan() {
    WriteHeartbeat();
    return PlanExpiry(files_, kKeep, witnesses_).value();
  }
  void ExpectRefusal(PartitionId kept, const std::string& reason) {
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
    world_.PassTo(days(day_));
    const git::ObjectId first = Push(*repository, "first");
    ArchiveAll();
    Push(*repository, "second", {first});
    ArchiveAll();
    ArchiveOn(day_ + 31, world_.logger.Count("base written") + 1);
    world_.PassTo(days(day_ += 62));
    return repository->partition();
  }

  ExpiryWitnesses witnesses_{.restore_test = NewRestoreTestRunner()};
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

  world_.PassTo(days(40));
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
  world_.PassTo(days(62));
  const auto [plan, refusals, since] = Plan();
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
  witnesses_.restore_test = [](const RestoreTestRequest&) {
    return Error(Code::kResourceExhausted, "no room");
  };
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
  world_.PassTo(days(31));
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

  world_.PassTo(days(39));
  Expire();
  EXPECT_EQ(FilesOf(partition, "").size(), 2U);
  world_.PassTo(days(41));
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

  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *fork,
                    world_.clock.WallUnix(), {}));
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
  WriteHeartbeat();
  std::map<std::string, Code> failing = {{"away", Code::kUnavailable}, {"last", Code::kCancelled}};
  std::vector<std::string> tried;
  cluster::SetClock clock;
  const ExpiryWitnesses slow{
      .restore_test = [&](const RestoreTestRequest& request) -> Result<RestoreTestReport> {
        clock.passed = clock.passed.load() + std::chrono::hours(1);
        const std::string& name = tried.emplace_back(request.repository.name);
        return failing.contains(name) ? Error(failing.at(name), "as told")
                                      : witnesses_.restore_test(request);
      }};
  const auto run = [&] {
    return archive::Expire(files_, kKeep, slow, clock, [](const ListedFile&) {});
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
  ASSERT_TRUE(
      world_.files.WriteFile(target_ + "/" + ListManifestFiles(files_)->back().path(), "x"));

  EXPECT_EQ(PlanExpiry(files_, kKeep, witnesses_).error().code(), Code::kCorruption);
}

TEST_F(ExpiryTest, FilesThatAreDatedAheadHoldNothingUp) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveAll();
  Push(*repository, "second", {first});
  ArchiveAll();
  world_.clock.ahead = days(365);
  const PartitionId deleted = world_.Create("deleted").value()->partition();
  Push(*world_.Find("deleted").value(), "first");
  Start(kKeep);
  EXPECT_TRUE(Eventually([&] { return world_.logger.Count("base written") == 1; }));
  Finish();
  world_.PassTo(days(1));
  ASSERT_TRUE(world_.Delete("deleted"));
  ArchiveOn(1, 1);
  witnesses_.is_live = [](PartitionId) { return false; };

  world_.PassTo(days(30) + std::chrono::hours(12));
  Expire();
  EXPECT_EQ(FilesOf(deleted, "").size(), 2U);
  world_.PassTo(days(32));
  Expire();
  EXPECT_THAT(FilesOf(deleted, ""), IsEmpty());
  EXPECT_THAT(FilesOf(repository->partition(), ".changes"), IsEmpty());
  EXPECT_LT(std::ranges::max(ListManifestFiles(files_).value(), {}, &ManifestFileName::unix_micros)
                .unix_micros,
            Now());
}

TEST_F(ExpiryTest, FilesThatAreDatedBehindAreNotOld) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId first = Push(*repository, "first");
  ArchiveAll();
  world_.PassTo(days(20));
  const Until moment{.unix_micros = Now()};
  world_.PassTo(days(21));
  ArchiveAll();
  world_.clock.ahead = days(21 - 365);
  Push(*repository, "second", {first});
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *repository,
                    world_.clock.WallUnix(), {}));
  ArchiveAll();
  world_.PassTo(days(21));
  ArchiveAll();
  world_.PassTo(days(40));
  Expire();

  EXPECT_TRUE(Restore(moment)["a"].end);
  EXPECT_EQ(RestoredMain("a"), first);
  world_.PassTo(days(52));
  Expire();
  EXPECT_THAT(FilesOf(repository->partition(), ".changes"), IsEmpty());
}

TEST_F(ExpiryTest, APurgeThatIsDatedAheadBringsOneBase) {
  const Handle repository = world_.Create("a").value();
  const git::ObjectId secret = Push(*repository, "password");
  Push(*repository, "clean");
  ArchiveAll();
  const auto needs_base = [&] {
    const std::int64_t now = Now() / 1'000'000;
    return ArchivedState::Read(files_, repository->partition(), std::nullopt)
        ->HasPurged(kKeep, now + std::chrono::seconds(days(365)).count(), now);
  };
  EXPECT_TRUE(needs_base());
  ASSERT_TRUE(RecordPurge(world_.node->meta(), repository->partition(), {secret},
                          world_.clock.WallUnix() + days(365), {}));
  ArchiveOn(0, 1);
  EXPECT_FALSE(needs_base());
}

TEST_F(ExpiryTest, NeitherAWrongClockNorAStopLetsAnythingExpire) {
  const PartitionId deleted = world_.Create("a").value()->partition();
  Push(*world_.Find("a").value(), "first");
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("a"));
  for (const int day : {0, 365, 730}) {
    world_.Close();
    world_.clock.ahead = world_.clock.passed = days(day);
    ASSERT_TRUE(world_.Open());
    ArchiveAll();
    EXPECT_EQ(Expire(), 0U);
  }
  world_.PassTo(days(759));
  EXPECT_EQ(Expire(), 0U);
  world_.PassTo(days(761));
  Expire();
  EXPECT_THAT(FilesOf(deleted, ""), IsEmpty());
}

TEST_F(ExpiryTest, TheRunningTimesOfTimelinesAddUp) {
  const PartitionId deleted = world_.Create("a").value()->partition();
  Push(*world_.Find("a").value(), "first");
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("a"));
  ArchiveAll();
  RollBack([this] { world_.PassTo(days(20)); });
  ArchiveAll();
  ASSERT_EQ(ListManifestFiles(files_)->back().timeline, 2U);

  world_.PassTo(days(29));
  EXPECT_EQ(Expire(), 0U);
  world_.PassTo(days(31));
  Expire();
  EXPECT_THAT(FilesOf(deleted, ""), IsEmpty());
}

TEST_F(ExpiryTest, TheRetentionTimeBeginsWithItsClusterVersion) {
  world_.Close();
  world_.options.data_directory += "-former";
  world_.options.version = cluster::kVersionOfRunningTime - 1;
  ASSERT_TRUE(world_.Open());
  const PartitionId deleted = world_.Create("a").value()->partition();
  Push(*world_.Find("a").value(), "first");
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("a"));
  ArchiveAll();
  ArchiveOn(100, 0);
  EXPECT_THAT(files_.Read(ListManifestFiles(files_)->back().path()).value(),
              ::testing::StartsWith("quorate server 4\n"));
  EXPECT_FALSE(CanExpire(files_).value());
  EXPECT_EQ(Expire(), 0U);

  world_.Close();
  world_.options.version = cluster::kVersionOfRunningTime;
  ASSERT_TRUE(world_.Open());
  ASSERT_TRUE(world_.node->admin().Finalize());
  ArchiveAll();
  world_.PassTo(days(129));
  EXPECT_EQ(Expire(), 0U);
  world_.PassTo(days(131));
  Expire();
  EXPECT_THAT(FilesOf(deleted, ""), IsEmpty());
}

TEST_F(ExpiryTest, AFolderThatIsNewerThanAllManifestsStays) {
  Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  world_.PassTo(days(31));
  const Handle unlisted = world_.Create("unlisted").value();
  Push(*unlisted, "first");
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *unlisted,
                    world_.clock.WallUnix() + days(1), {}));

  EXPECT_EQ(CountPacks(Plan(), unlisted->partition()), 0);
}

TEST_F(ExpiryTest, AnUnlistedFolderStaysEvenIfItIsDatedBehind) {
  Push(*world_.Create("a").value(), "first");
  ArchiveAll();
  world_.PassTo(days(31));
  const Handle unlisted = world_.Create("unlisted").value();
  Push(*unlisted, "first");
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *unlisted,
                    world_.clock.WallUnix() - days(365), {}));

  const ExpiryPlan plan = Plan();
  EXPECT_TRUE(plan.since);
  EXPECT_EQ(CountPacks(plan, unlisted->partition()), 0);
}

// The origin "a" has one archived commit.
class PurgedForkTest : public ExpiryTest {
 protected:
  void SetUp() override {
    ExpiryTest::SetUp();
    common_ = Push(*Find("a"), "common");
    ArchiveAll();
  }
  Handle Find(const std::string& name) {
    return (world_.node->catalog().Knows(name) ? world_.Find(name) : world_.Create(name)).value();
  }
  // Archives all, and returns the pack that has the newest commit of a repository.
  std::string ArchiveLastPack(const std::string& name) {
    ArchiveAll();
    return FilesOf(Find(name)->partition(), ".pack").back();
  }
  // Returns the commit that replaces `secret`.
  git::ObjectId RewriteAndPurge(const std::string& name, const git::ObjectId& secret) {
    const Handle repository = Find(name);
    const git::ObjectId clean = Push(*repository, "clean " + name, {common_});
    EXPECT_TRUE(
        world_.node->maintenance().Purge(*repository, {secret}, {}, [](std::string_view) {}));
    EXPECT_FALSE(repository->objects().Contains(secret).value());
    EXPECT_TRUE(RecordPurge(world_.node->meta(), repository->partition(), {secret},
                            world_.clock.WallUnix(), {}));
    return clean;
  }
  Segment StartOf(const std::string& name) {
    const PartitionId partition = Find(name)->partition();
    return ReadSegment(files_, partition, ListChain(files_, partition)->segments().front())
        .value()
        .segment;
  }
  bool Needs(const std::string& name, const std::string& pack) {
    return std::ranges::count(StartOf(name).needs, pack, &SharedPack::path) > 0;
  }
  void ExpectRestored(const std::string& name, const git::ObjectId& main, const Ids& absent) {
    EXPECT_TRUE(Restore()[name].end);
    EXPECT_EQ(RestoredMain(name), main);
    for (const git::ObjectId& id : absent) {
      EXPECT_FALSE(RestoredHas(name, id));
    }
  }

  git::ObjectId common_;
};

TEST_F(PurgedForkTest, ForksShareTheNewBaseOfTheirOriginAndThePurgedObjectExpires) {
  const git::ObjectId secret = Push(*Find("a"), "password", {common_});
  Fork("a", "b", secret);
  Fork("b", "c", secret);
  const std::string pack = ArchiveLastPack("a");
  const git::ObjectId of_a = RewriteAndPurge("a", secret);
  const git::ObjectId of_b = RewriteAndPurge("b", secret);
  const git::ObjectId of_c = RewriteAndPurge("c", secret);
  ArchiveOn(1, 3);
  const std::string based = PackOf(Find("a")->partition(), StartOf("a")).path;
  EXPECT_TRUE(Needs("b", based) && Needs("c", based));
  const git::ObjectId last = Push(*Find("c"), "later", {of_c});
  ArchiveOn(1, 3);
  ArchiveOn(33, 4);
  EXPECT_THAT(StartOf("c").shared, ElementsAre(common_));
  Expire();

  EXPECT_FALSE(files_.Read(pack));
  ExpectRestored("c", last, {secret, of_a, of_b});
  ASSERT_TRUE(world_.Delete("a") && world_.Delete("b"));
  ArchiveAll();
  ExpectRestored("c", last, {secret, of_a, of_b});
}

TEST_F(PurgedForkTest, APurgeOfItsOwnObjectLeavesAForkShared) {
  const git::ObjectId secret = Push(*Fork("a", "b", common_), "password", {common_});
  const std::string pack = ArchiveLastPack("b");
  const git::ObjectId clean = RewriteAndPurge("b", secret);
  ArchiveOn(1, 1);
  ArchiveOn(32, 1);
  Expire();

  EXPECT_THAT(StartOf("b").shared, ElementsAre(common_));
  EXPECT_FALSE(files_.Read(pack));
  ExpectRestored("b", clean, {secret});
}

TEST_F(PurgedForkTest, AForkKeepsNoPackWithAnObjectThatItsOriginHasOnlyPruned) {
  const git::ObjectId secret = Push(*Find("a"), "password", {common_});
  Fork("a", "b", secret);
  const std::string pack = ArchiveLastPack("a");
  ASSERT_TRUE(Needs("b", pack));
  Push(*Find("a"), "clean", {common_});
  ASSERT_GT(world_.node->maintenance().Prune(*Find("a"), {.without_archive = true}).value().objects,
            0U);
  const git::ObjectId clean = RewriteAndPurge("b", secret);
  ArchiveOn(1, 1);

  EXPECT_FALSE(Needs("b", pack));
  EXPECT_THAT(StartOf("b").shared, ElementsAre(common_));
  ExpectRestored("b", clean, {secret});
}

TEST_F(PurgedForkTest, AForkKeepsNoPackWithAnObjectThatCameBackToItsOrigin) {
  const git::ObjectId secret = Push(*Find("a"), "password", {common_});
  ArchiveAll();
  RewriteAndPurge("a", secret);
  ArchiveOn(1, 1);
  ASSERT_EQ(Push(*Find("a"), "password", {common_}), secret);
  const std::string pack = ArchiveLastPack("a");
  Fork("a", "b", secret);
  ArchiveAll();
  ASSERT_TRUE(Needs("b", pack));
  ASSERT_TRUE(world_.Delete("a"));
  RewriteAndPurge("b", secret);
  ArchiveOn(2, 2);

  EXPECT_FALSE(Needs("b", pack));
}

TEST_F(PurgedForkTest, ANewForkSharesNoPackThatOnlyAWrongClockDatesAfterThePurge) {
  const git::ObjectId secret = Push(*Find("a"), "password", {common_});
  const std::int64_t begun = Now();
  world_.PassTo(days(1));
  const std::int64_t shown = Now();
  const std::string pack = ArchiveLastPack("a");
  const auto [key, value] =
      RecordOf({.lasted = {.earliest = begun, .latest = begun + Now() - shown},
                .shown = {.earliest = shown, .latest = Now()}});
  ASSERT_TRUE(CommitKeys(world_.node->meta(), {{key, value}}, {}));
  world_.PassTo({});
  const git::ObjectId clean = RewriteAndPurge("a", secret);
  world_.PassTo(days(2));
  Fork("a", "b", clean);
  ArchiveAll();

  EXPECT_FALSE(Needs("b", pack));
  EXPECT_THAT(StartOf("b").shared, ElementsAre(common_));
}

TEST_F(PurgedForkTest, AForkDoesNotMoveToADamagedBase) {
  const git::ObjectId secret = Push(*Find("a"), "password", {common_});
  Fork("a", "b", secret);
  ArchiveAll();
  RewriteAndPurge("a", secret);
  world_.PassTo(days(1));
  ASSERT_TRUE(Renew(files_, world_.node->metadata(), world_.node->repositories(), *Find("a"),
                    world_.clock.WallUnix(), {}));
  ASSERT_TRUE(world_.files.WriteFile(
      target_ + "/" + PackOf(Find("a")->partition(), StartOf("a")).path, "rotten"));
  ArchiveOn(1, 1);

  EXPECT_THAT(StartOf("b").needs, IsEmpty());
}

class ExpiryJobTest : public ExpiryTest {
 protected:
  // As after a start of the node, which has waited long enough for a job that is due.
  void Restart() {
    ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
    WriteHeartbeat();
    identity_.emplace(ArchiveIdentity::Deps{.files = files_,
                                            .metadata = world_.node->metadata(),
                                            .random = world_.random,
                                            .logger = world_.logger,
                                            .cancelled = {}});
    ASSERT_TRUE(identity_->Check());
    job_ = std::make_unique<ExpiryJob>(
        kKeep,
        ExpiryJob::Deps{
            .files = files_,
            .identity = *identity_,
            .metadata = world_.node->metadata(),
            .clock = uptime_,
            .logger = world_.logger,
            .metrics = world_.metrics,
            .restore_test = [this](const RestoreTestRequest& request) { return Try(request); },
            .confirm_alone = [] { return Ok(); },
            .cancelled = {}});
    uptime_.now += std::chrono::minutes(1);
  }
  Result<RestoreTestReport> Try(const RestoreTestRequest& request) {
    const std::string& name = tried_.emplace_back(request.repository.name);
    return failing_.contains(name) ? Error(failing_.at(name), "as told")
                                   : witnesses_.restore_test(request);
  }
  bool IsOverdue() {
    EXPECT_TRUE(job_->SetMetric());
    return !world_.metrics.Render().contains("quorate_job_overdue_seconds{kind=expiry} 0\n");
  }

  struct Uptime final : env::Clock {
    std::chrono::nanoseconds Monotonic() const override { return now; }
    std::chrono::microseconds WallUnix() const override { return {}; }
    std::chrono::nanoseconds now{0};
  } uptime_;
  std::optional<ArchiveIdentity> identity_;
  std::unique_ptr<ExpiryJob> job_;
  std::map<std::string, Code> failing_;
  std::vector<std::string> tried_;
};

TEST_F(ExpiryJobTest, ARunIsOverdueUntilItHasHappened) {
  const PartitionId partition = ArchiveWithBase("a");
  Restart();
  ASSERT_TRUE(job_->IsDue());  // There is a schedule from now on.
  world_.PassTo(days(++day_));
  Restart();
  EXPECT_TRUE(job_->IsDue().value());
  EXPECT_TRUE(IsOverdue());
  job_->Run();
  EXPECT_THAT(FilesOf(partition, ".changes"), IsEmpty());
  EXPECT_FALSE(IsOverdue());
  Restart();
  EXPECT_FALSE(job_->IsDue().value());
}

TEST_F(ExpiryJobTest, APassContinuesAcrossRestarts) {
  ArchiveWithBase("refused");
  ArchiveWithBase("endless");
  const PartitionId last = ArchiveWithBase("last");
  failing_ = {{"refused", Code::kResourceExhausted}, {"endless", Code::kCancelled}};
  for (int night = 0; night < 3; ++night) {
    Restart();
    EXPECT_TRUE(night == 0 || job_->IsDue().value());
    job_->Run();
  }

  EXPECT_THAT(tried_, ElementsAre("refused", "endless", "endless", "last"));
  EXPECT_EQ(FilesOf(last, ".pack").size(), 1U);
  EXPECT_THAT(RestoreTestIndex(world_.node->metadata()).Summarize({})->not_expired,
              HasSubstr("refused: as told"));
  EXPECT_FALSE(IsOverdue());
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
