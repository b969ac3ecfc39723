#include "archive/format/dating.h"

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
    world_.wall.Start(std::nullopt, false);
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
  std::size_t CountManifests() const { return ListServerFiles(files_)->size(); }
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
      const ServerFileName last = ListServerFiles(files_)->back();
      return last.unix_micros >= from && last.unix_micros <= Now();
    });
  };
  ASSERT_TRUE(step_to(days(GetParam())));
  const git::ObjectId second = Push(*repository_, "second", {first});
  ASSERT_TRUE(step_to(days(0)));
  const Until corrected = Moment();
  Finish();

  EXPECT_EQ(DateManifests(ListServerFiles(files_).value(), kLatest).faults.size(), 1U);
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

// Release 0.2.0 gave all later pushes the time of the one with the wrong clock.
TEST_F(DatingTest, InheritedTimesDoNotCount) {
  const git::ObjectId first = Push(*repository_, "first");
  ArchiveAll();
  const git::ObjectId second = Push(*repository_, "second", {first});
  const Until moment = Moment();
  std::this_thread::sleep_for(std::chrono::milliseconds(2));  // An id has milliseconds.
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
