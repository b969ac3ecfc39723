// Directed probe: the engine would send a large entry again for each answer to a heartbeat.
#include <gtest/gtest.h>

#include <string>

#include "consensus/testing/probe_net.h"

namespace quorate::consensus::testing {
namespace {

TEST(LargeEntryProbe, IsRepeatedOnlyAfterAPause) {
  ProbeNet net({1, 2}, {ReplicaId{1}, ReplicaId{2}});
  net.Elect(1);
  const std::string large(3 << 20, 'x');
  int sent = 0;
  net.drop = [&](const Envelope& envelope) {
    const bool is_large = envelope.message.bytes.size() > large.size();
    sent += is_large ? 1 : 0;
    return is_large;
  };
  ASSERT_TRUE(net.Propose(1, large));
  net.Ticks(20);
  EXPECT_EQ(sent, 2) << "the first attempt, and one after the member has rejected what follows";

  net.drop = nullptr;
  net.Ticks(20);
  EXPECT_EQ(net.Leader(), 1U);
  EXPECT_TRUE(net.Applied(2, large));
}

}  // namespace
}  // namespace quorate::consensus::testing
