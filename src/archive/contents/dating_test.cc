#include "archive/contents/dating.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/testing/archive_fixture.h"

namespace quorate::archive {
namespace {

using std::chrono::days;
using ::testing::HasSubstr;

class DatingTest : public OneRepositoryFixture {
 protected:
  // As after a restart: no process sees the clock step.
  void SetClock(std::chrono::microseconds ahead) {
    world_.clock.ahead = ahead;
    world_.wall.Start();
  }
  Until Moment() const { return {.unix_micros = Now(), .now_unix_micros = Now()}; }
  // With a reader whose clock is right.
  void ExpectMain(Until moment, const git::ObjectId& main) {
    moment.now_unix_micros = Now();
    const Status end = Restore(moment).at("a").end;
    EXPECT_TRUE(end) << end.error().message();
    EXPECT_EQ(RestoredMain("a"), main);
  }
  void ExpectUnplaced(Until moment) {
    moment.now_unix_micros = Now();
    const Restored restored = Restore(moment).at("a");
    ASSERT_TRUE(restored.is_unplaced);
    EXPECT_THAT(restored.end.error().message(), HasSubstr("wrong clock"));
  }
  std::size_t CountManifests() const { return ListManifestFiles(files_)->size(); }
};

class WrongClockTest : public DatingTest, public ::testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Days, WrongClockTest, ::testing::Values(365, -365));

TEST_P(WrongClockTest, MomentsBeforeAndAfterItAreRestored) {
  const git::ObjectId first = Push(*repository_, "first");
  const Until before = Moment();
  ArchiveAll();
  SetClock(days(GetParam()));
  const git::ObjectId second = Push(*repository_, "second", {first});
  ASSERT_TRUE(world_.Create("meanwhile"));
  ArchiveAll();
  SetClock({});
  ArchiveAll();
  const Until corrected = Moment();
  const git::ObjectId third = Push(*repository_, "third", {second});
  const git::ObjectId other = Push(*world_.Create("later").value(), "other");
  ArchiveAll();
  const Until later = Moment();
  ASSERT_TRUE(world_.Delete("later"));
  Push(*repository_, "fourth", {third});
  ArchiveAll();

  ExpectMain(before, first);
  ExpectMain(corrected, second);
  EXPECT_TRUE(Restoration().Find("meanwhile"));
  ExpectMain(later, third);
  EXPECT_EQ(RestoredMain("later"), other);
}

TEST_P(WrongClockTest, ARunningServerRecordsEachStep) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  const std::size_t archived = CountManifests();
  Start();
  ASSERT_TRUE(Eventually([&] { return CountManifests() > archived; }));
  const auto step_to = [&](days ahead) {
    world_.clock.ahead = ahead;
    const std::int64_t from = Now();
    return Eventually([&] {
      const ManifestFileName last = ListManifestFiles(files_)->back();
      return last.unix_micros >= from && last.unix_micros <= Now();
    });
  };
  ASSERT_TRUE(step_to(days(GetParam())));
  const git::ObjectId second = Push(*repository_, "second", {first});
  ASSERT_TRUE(step_to(days(0)));
  const Until corrected = Moment();
  Finish();

  EXPECT_EQ(DateManifests(ListManifestFiles(files_).value(), kLatest).faults.size(), 1U);
  ExpectMain(corrected, second);
  EXPECT_THAT(FindDamage(), ::testing::IsEmpty());
}

TEST_P(WrongClockTest, TheRecordOfAnotherNodePlacesItsChanges) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  const Until before = Moment();
  SetClock(days(GetParam()));
  const git::ObjectId second = Push(*repository_, "second", {first});
  SetClock({});
  const Until after = Moment();
  const std::int64_t shown =
      before.unix_micros + std::chrono::microseconds(days(GetParam())).count();
  ASSERT_TRUE(CommitKeys(
      world_.node->meta(),
      {RecordOf({.lasted = {before.unix_micros, after.unix_micros}, .shown = {shown, 0}})}, {}));
  ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
  ArchiveAll();

  ExpectMain(before, first);
  ExpectMain(after, second);
}

// Otherwise a restore would take a push that began just after its moment.
TEST_F(DatingTest, AnIdHasItsMicrosecond) {
  for (int i = 0; i < 1000; ++i) {
    txn::CommittedChange change;
    const std::int64_t before = Now();
    change.transaction_id = repository_->transactions().NewTransactionId().bytes;
    const std::int64_t after = Now();
    ASSERT_THAT(TimeOfId(change),
                ::testing::Optional(::testing::AllOf(::testing::Ge(before), ::testing::Le(after))));
  }
}

// Release 0.2.0 gave all later pushes the time of the one with the wrong clock.
TEST_F(DatingTest, InheritedTimesDoNotCount) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  const git::ObjectId second = Push(*repository_, "second", {first});
  const Until moment = Moment();
  const git::ObjectId third = Push(*repository_, "third", {second});
  ArchiveAll();
  Rewrite(repository_->partition(), FilesOf(repository_->partition(), ".changes").back(),
          [wrong = Now() + std::chrono::microseconds(days(365)).count()](Segment& segment) {
            for (txn::CommittedChange& change : segment.changes) {
              change.time_unix_micros = wrong;
            }
          });

  ExpectMain(moment, second);
  ExpectMain(Moment(), third);
  EXPECT_LE(Restore().at("a").unix_micros, Now()) << "the new repository inherits nothing";
}

TEST_F(DatingTest, AMachineWhoseClockIsBehindKeepsTheTimes) {
  SetClock(days(365));
  const std::int64_t before = Now();
  Push(*repository_, "first");
  ArchiveAll();

  EXPECT_GE(Restore().at("a").unix_micros, before);
}

TEST_F(DatingTest, AChangeWithoutAWitnessFailsTheRestore) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  // The clock of the repository's leader was ahead, and no manifest shows that.
  SetClock(days(365));
  const git::ObjectId second = Push(*repository_, "second", {first});
  SetClock({});
  const Until moment = Moment();
  SetClock(std::chrono::seconds(30));
  ArchiveAll();

  ExpectUnplaced(moment);
  EXPECT_EQ(RestoredMain("a"), first);
  ExpectMain(Moment(), second);
}

// The names would be the same if the server had been stopped for longer, and then started with a clock that is behind.
TEST_F(DatingTest, AnErrorBetweenTwoStopsFailsUnlessAGuessIsWanted) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  SetClock(days(5 + 3));
  const git::ObjectId second = Push(*repository_, "second", {first});
  ArchiveAll();
  SetClock(days(5));
  const git::ObjectId third = Push(*repository_, "third", {second});
  ArchiveAll();
  Until moment = Moment();
  ExpectMain(moment, third);
  SetClock(days(20));
  const git::ObjectId fourth = Push(*repository_, "fourth", {third});
  ArchiveAll();

  moment.now_unix_micros = Now();
  for (const bool is_own_archive : {false, true}) {
    moment.is_own_archive = is_own_archive;
    const Result<Contents> contents = ReadContents(files_, moment);
    ASSERT_FALSE(contents);
    EXPECT_THAT(contents.error().message(), HasSubstr("wrong clock"));
  }
  moment.is_approximate = true;
  ExpectMain(moment, third);
  ExpectMain(Moment(), fourth);
}

TEST_F(DatingTest, AMomentThatARunningClockHasSkippedFails) {
  Push(*repository_, "first");
  ArchiveAll();
  const std::size_t archived = CountManifests();
  Start();
  ASSERT_TRUE(Eventually([&] { return CountManifests() > archived; }));
  Until moment{.unix_micros = Now() + std::chrono::microseconds(days(1)).count()};
  world_.clock.ahead = days(2);
  Finish();

  const Result<Contents> contents = ReadContents(files_, moment);
  ASSERT_FALSE(contents);
  EXPECT_THAT(contents.error().message(), HasSubstr("skipped"));
  SetClock(days(4));
  ArchiveAll();
  moment.unix_micros += std::chrono::microseconds(days(2)).count();
  EXPECT_TRUE(ReadContents(files_, moment)) << "a stop skips nothing";
}

TEST_P(WrongClockTest, AnErrorMayLastLongerThanItsSize) {
  const std::chrono::minutes error(GetParam() / 3);
  std::vector<std::pair<Until, git::ObjectId>> moments;
  const auto work = [&](int step, std::chrono::minutes ahead) {
    SetClock(step * std::chrono::minutes(50) + ahead);
    const git::ObjectId main = Push(*repository_, std::to_string(moments.size()));
    ArchiveAll();
    const std::chrono::microseconds later = std::chrono::minutes(20) - ahead;
    moments.emplace_back(Until{.unix_micros = Now() + later.count()}, main);
  };
  work(0, {});
  work(1, {});
  for (int step = 1; step < 6; ++step) {
    work(step, error);
  }
  work(5, {});
  work(6, {});

  for (const std::size_t i : {0U, 2U, 3U, 5U, 7U}) {
    SCOPED_TRACE(i);
    ExpectMain(moments[i].first, moments[i].second);
  }
}

TEST_F(DatingTest, AnArchiveThatEndsWithAWrongClockHasNoLaterMoment) {
  ArchiveAll();
  SetClock(days(365));
  ASSERT_TRUE(world_.Create("meanwhile"));
  ArchiveAll();
  SetClock({});
  Until moment = Moment();
  moment.now_unix_micros += std::chrono::microseconds(days(1)).count();

  EXPECT_THAT(ReadContents(files_, moment).error().message(), HasSubstr("wrong clock"));
  std::swap(moment.unix_micros, moment.now_unix_micros);
  EXPECT_THAT(ReadContents(files_, moment).error().message(), HasSubstr("a clock is wrong"));
  EXPECT_EQ(ReadContents(files_, {}).value().repositories.size(), 2U);
}

}  // namespace
}  // namespace quorate::archive
