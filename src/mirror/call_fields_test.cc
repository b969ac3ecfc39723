#include "mirror/call_fields.h"

#include <gtest/gtest.h>

#include "base/testing/pinned_bytes.h"

namespace quorate::mirror {
namespace {

TEST(MirrorCallBytesTest, AQuestion) {
  const Order order{.repository = PartitionId{2}, .mirror = 3, .ticket = 4, .force = true};
  EXPECT_EQ(EncodeFields(Question{.orders = {order}, .mirrors = {5}, .repositories = {"r"}}),
            PinnedBytes("01 02 03 04 01 01 05 01 01'r'"));
}

TEST(MirrorCallBytesTest, AnAnswer) {
  const Outcome outcome{.refs = 7,
                        .lfs_files = 8,
                        .left_out = "l",
                        .stop = "s",
                        .warning = "w",
                        .ref_version = Lsn{9},
                        .basis = "b",
                        .ref_warning = "r"};
  Answer answer{.running = {12}};
  answer.statuses[11] = RunStatus{.ended_unix_micros = 2,
                                  .node = NodeId{3},
                                  .success_unix = 4,
                                  .next_unix = 5,
                                  .failures = 6,
                                  .problem = "p",
                                  .outcome = outcome,
                                  .ticket = 10};
  answer.replicas["r"] = Replica{.partition = PartitionId{13}, .leads = true, .applied = Lsn{14}};
  EXPECT_EQ(EncodeFields(answer),
            PinnedBytes("01 0b 02 03 04 05 06 01'p' 07 08 01'l' 01's' 01'w' 09 01'b' 01'r' 0a "
                        "01 0c 01 01'r' 0d 01 0e"));
}

}  // namespace
}  // namespace quorate::mirror
