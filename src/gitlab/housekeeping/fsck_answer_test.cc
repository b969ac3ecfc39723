#include "gitlab/housekeeping/fsck_answer.h"

#include <gmock/gmock.h>

namespace quorate::gitlab {
namespace {

cluster::CheckReport WithOneNodeDown() {
  return {.replicas = {{.node = NodeId{1}}, {.node = NodeId{2}, .not_checked = "it is down"}}};
}

TEST(FsckAnswerTest, ANodeThatIsDownIsNoDamage) {
  EXPECT_EQ(FsckAnswerOf(WithOneNodeDown()).value(), "");
}

TEST(FsckAnswerTest, FailsIfNoReplicaWasFullyChecked) {
  cluster::CheckReport report = WithOneNodeDown();
  report.replicas[0].found.incomplete = "git was killed";
  EXPECT_EQ(FsckAnswerOf(report).error().message(),
            "no replica was fully checked; node 1: git was killed; node 2: it is down");
}

TEST(FsckAnswerTest, ReportsDamageUntilItIsRepaired) {
  cluster::CheckReport report = WithOneNodeDown();
  report.replicas[0].found.incomplete = "a pack is unreadable";
  auto& damage = report.replicas[0].found.damages.emplace_back();
  damage.name = "pack-1";
  damage.reason = "wrong checksum";
  EXPECT_EQ(FsckAnswerOf(report).value(), "node 1: pack-1: wrong checksum\n");
  report.replicas[0].replaced = true;
  EXPECT_EQ(FsckAnswerOf(report).value(), "");
}

}  // namespace
}  // namespace quorate::gitlab
