#include "cluster/liveness/rollback_detector.h"

#include <gtest/gtest.h>

#include <memory>

#include "env/testing/loggers.h"
#include "kv/testing/memory_store.h"

namespace quorate::cluster {
namespace {

using Verdict = RollbackDetector::Verdict;

constexpr NodeId kA{1};
constexpr NodeId kB{2};

// What is on the disk of a node. A copy of it is a copy of the disk.
struct Disk final : kv::WriteNumbers {
  std::uint64_t newest() const override { return number; }
  std::uint64_t synced() const override { return number; }

  std::uint64_t number = 10;
  std::optional<std::uint64_t> begun_at;
  LocalRecords::Heard heard;
};

// One process on a disk.
class Process {
 public:
  explicit Process(Disk& disk) : disk_(disk) {
    EXPECT_TRUE(records_.SaveHeard(disk.heard));
    if (disk.begun_at) {
      EXPECT_TRUE(records_.SaveBegin(disk.begun_at));
    }
    EXPECT_TRUE(records_.Load());
    EXPECT_TRUE(check_.Begin());
    Keep();
  }
  ~Process() { Keep(); }
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  RollbackDetector& check() { return check_; }

  // Tells `other` what it should hear. Nothing: it knows that.
  std::optional<Verdict> Tell(Process& other) {
    const std::optional<std::string> report = check_.NextReport(kB);
    if (!report) {
      return std::nullopt;
    }
    const Verdict verdict = check_.Answered(kB, other.check_.Answer(kA, *report));
    if (verdict == Verdict::kAccepted) {
      check_.NoteAccepted();
    }
    return verdict;
  }

 private:
  void Keep() {
    check_.Save();
    LocalRecords stored(store_);
    EXPECT_TRUE(stored.Load());
    disk_.begun_at = stored.begun_at();
    disk_.heard = stored.heard();
  }

  static std::uint64_t NextRun() {
    static std::uint64_t run = 0;
    return ++run;
  }

  Disk& disk_;
  kv::MemoryStore store_;
  LocalRecords records_{store_};
  env::RecordingLogger logger_;
  RollbackDetector check_{disk_, records_, logger_, NextRun()};
};

class RollbackDetectorTest : public ::testing::Test {
 protected:
  // A process of the node `a` runs, tells what it writes, and ends.
  void Run(Process& other) {
    Process process(a_);
    EXPECT_EQ(process.Tell(other), Verdict::kAccepted);
    a_.number += 10;
    EXPECT_EQ(process.Tell(other), Verdict::kNothingNew);
    EXPECT_EQ(process.Tell(other), std::nullopt);
  }

  Disk a_;
  Disk b_;
};

TEST_F(RollbackDetectorTest, AnOldCopyIsToldSo) {
  {
    Process other(b_);
    Run(other);
    const Disk copy = a_;
    Run(other);
    Run(other);
    a_ = copy;
  }
  Process other(b_);  // It remembers what it heard before its restart.
  Process old(a_);
  EXPECT_EQ(old.Tell(other), Verdict::kForgotten);
  EXPECT_FALSE(old.check().IsAcceptedBy(kB));
}

// As after a power cut on a disk that has not kept what it had synced.
TEST_F(RollbackDetectorTest, WhatAMessageSaidCountsAtOnce) {
  Process other(b_);
  {
    Process process(a_);
    EXPECT_EQ(process.check().durable(), 0U) << "the other node may not know yet where it began";
    EXPECT_EQ(process.Tell(other), Verdict::kAccepted);
    a_.number += 10;
    other.check().Heard(kA, process.check().durable());
  }
  {
    Process whole(a_);
    EXPECT_EQ(whole.Tell(other), Verdict::kAccepted);
    other.check().Heard(kA, whole.check().durable());
  }
  a_.number -= 1;
  Process torn(a_);
  EXPECT_EQ(torn.Tell(other), Verdict::kForgotten);
}

TEST_F(RollbackDetectorTest, ALateReportOfTheFormerProcessDoesNotMakeAnOldCopy) {
  Process other(b_);
  std::string late;
  {
    Process former(a_);
    ASSERT_EQ(former.Tell(other), Verdict::kAccepted);
    a_.number += 10;
    late = former.check().NextReport(kB).value();
  }
  Process process(a_);
  ASSERT_EQ(process.Tell(other), Verdict::kAccepted);

  ASSERT_TRUE(other.check().Answer(kA, late));
  a_.number += 10;
  other.check().Heard(kA, process.check().durable());

  EXPECT_EQ(process.Tell(other), Verdict::kNothingNew);
  EXPECT_TRUE(process.check().IsAcceptedBy(kB));
}

TEST_F(RollbackDetectorTest, AMessageOfANodeThatHasNotReportedCountsForNothing) {
  Process other(b_);
  other.check().Heard(kA, a_.number + 1);
  Process process(a_);
  EXPECT_EQ(process.Tell(other), Verdict::kAccepted);
}

TEST_F(RollbackDetectorTest, AnOldCopyCannotWriteItsWayPast) {
  Process other(b_);
  const Disk copy = a_;
  Run(other);
  a_ = copy;
  for (int start = 0; start < 3; ++start) {
    Process old(a_);
    a_.number += 10;
    EXPECT_EQ(old.Tell(other), Verdict::kForgotten);
  }
}

TEST_F(RollbackDetectorTest, AnObjectionStopsAllMessagesUntilItIsDisputed) {
  constexpr NodeId kVoter{3};
  Process learner(b_);
  const Disk copy = a_;
  Run(learner);
  a_ = copy;
  Process old(a_);
  RollbackDetector& check = old.check();
  ASSERT_EQ(check.Answered(kVoter, std::string()), Verdict::kAccepted);
  ASSERT_EQ(old.Tell(learner), Verdict::kForgotten);
  EXPECT_FALSE(check.IsAcceptedBy(kVoter));

  EXPECT_EQ(check.Dispute(kB), std::vector{kVoter});
  check.Weighed(kB, 1);
  EXPECT_EQ(old.Tell(learner), std::nullopt);
  ASSERT_EQ(check.Answered(NodeId{4}, std::string()), Verdict::kAccepted);
  EXPECT_EQ(old.Tell(learner), Verdict::kForgotten) << "more nodes accept it now";
  EXPECT_TRUE(check.IsAcceptedBy(kVoter));
  EXPECT_FALSE(check.IsAcceptedBy(kB));
}

TEST_F(RollbackDetectorTest, TellsAgainAfterALostConnection) {
  Process other(b_);
  Process process(a_);
  EXPECT_TRUE(process.check().NextReport(kB));
  EXPECT_FALSE(process.check().NextReport(kB)) << "the answer is to come";
  EXPECT_EQ(process.check().Answered(kB, Error(Code::kOutcomeUnknown, "lost")),
            Verdict::kNothingNew);
  EXPECT_EQ(process.Tell(other), Verdict::kAccepted);
  EXPECT_EQ(process.Tell(other), Verdict::kNothingNew);
  EXPECT_EQ(process.Tell(other), std::nullopt);
  process.check().Reconnected(kB);
  EXPECT_EQ(process.Tell(other), Verdict::kNothingNew);
}

}  // namespace
}  // namespace quorate::cluster
