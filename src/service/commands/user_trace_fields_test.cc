#include "service/commands/user_trace_fields.h"

#include <gtest/gtest.h>

#include "base/testing/pinned_bytes.h"

namespace quorate::service {
namespace {

TEST(UserTraceBytesTest, AnAnswer) {
  SearchedReplicas searched;
  searched.traces.rules.emplace("r", "main");
  searched.traces.locks.emplace("s", "f");
  searched.partitions.insert(PartitionId{7});
  EXPECT_EQ(EncodeFields(searched), PinnedBytes("01 01'r' 04'main' 01 01's' 01'f' 01 01 07"));
}

}  // namespace
}  // namespace quorate::service
