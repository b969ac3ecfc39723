#include "mirror/status.h"

#include <gtest/gtest.h>

namespace quorate::mirror {
namespace {

RunStatus RunAt(std::int64_t second, const RunStatus& before, const access::Mirror& mirror,
                const Result<Outcome>& result) {
  return StatusAfter(before, mirror, result, second, second * 1'000'000);
}

TEST(MirrorStatusTest, OnlyARecentCompleteRunIsOk) {
  const access::Mirror mirror{.every_seconds = 60, .created_unix = 10};
  EXPECT_EQ(StateOf(mirror, {}, 100), "unchecked");
  EXPECT_EQ(SecondsWithoutSuccess(mirror, {}, 100), 90);
  const RunStatus good = RunAt(100, {}, mirror, Outcome());
  EXPECT_EQ(StateOf(mirror, good, 160), "ok");
  EXPECT_EQ(StateOf(mirror, good, 300), "late");
  const RunStatus partial = RunAt(160, good, mirror, Outcome{.left_out = "main"});
  EXPECT_EQ(StateOf(mirror, partial, 160), "partial");
  EXPECT_EQ(SecondsWithoutSuccess(mirror, partial, 160), 60);
}

TEST(MirrorStatusTest, FailuresPauseAPullNoLongerThanItsInterval) {
  for (const bool pushes : {false, true}) {
    const access::Mirror mirror{.pushes = pushes, .every_seconds = 60};
    RunStatus status;
    for (const int pause : {5, 30, pushes ? 120 : 60}) {
      status = RunAt(100, status, mirror, Error(Code::kInternal, "down"));
      EXPECT_EQ(status.next_unix, 100 + pause);
    }
  }
}

TEST(MirrorStatusTest, ARefusalIsTriedAgainSoonAndShowsNoCredential) {
  const access::Mirror mirror{.pushes = true, .every_seconds = 15, .credential = "ann:word"};
  RunStatus status;
  for (const int pause : {5, 10, 15}) {
    status = RunAt(100, status, mirror, Outcome{.left_out = "no word"});
    EXPECT_EQ(status.next_unix, 100 + pause);
  }
  EXPECT_EQ(status.problem, "no [hidden]");
}

TEST(MirrorStatusTest, AChangeThatIsNotSentMakesTheMirrorLateOnEveryNode) {
  const access::Mirror mirror{.pushes = true, .every_seconds = 86400};
  const RunStatus good = RunAt(100, {}, mirror, Outcome());
  RunStatus due = good;
  due.next_unix = 200;
  StatusBoard board;
  for (const RunStatus& report : {good, due, good}) {
    board.Merge({{7, report}});
  }
  EXPECT_EQ(StateOf(mirror, board.Find(7), 400), "late");
  board.Merge({{7, RunAt(400, due, mirror, Outcome())}});
  board.Merge({{7, due}});
  EXPECT_EQ(StateOf(mirror, board.Find(7), 400), "ok");
}

TEST(MirrorStatusTest, TheReasonHasNoCredential) {
  const Error error(Code::kInternal, "no word, no YW5uOndvcmQ=");
  EXPECT_EQ(RunAt(1, {}, {.credential = "ann:word"}, error).problem, "no [hidden], no [hidden]");
  EXPECT_TRUE(RunAt(1, {}, {.credential = "word:"}, error).problem.starts_with("no [hidden],"));
}

TEST(MirrorStatusTest, ASuccessInTheFutureHidesNoLaterFailure) {
  const access::Mirror mirror{.every_seconds = 60, .created_unix = 10, .success_unix = 9'000'000};
  StatusBoard board;
  board.Merge({{7, RunAt(9'000'000, {}, mirror, Outcome())}});
  board.Merge({{7, RunAt(100, board.Find(7), mirror, Outcome())}});
  EXPECT_EQ(SecondsWithoutSuccess(mirror, board.Find(7), 5000), 4900);
}

TEST(MirrorStatusTest, ALateReportKeepsTheNewerFailureAndAddsItsSuccess) {
  StatusBoard board;
  board.Merge({{7, RunAt(200, {}, {}, Error(Code::kInternal, "down"))}});
  board.Merge({{7, RunAt(100, {}, {}, Outcome())}});
  EXPECT_EQ(board.Find(7).problem, "down");
  EXPECT_EQ(board.Find(7).success_unix, 100);
}

}  // namespace

}  // namespace quorate::mirror
