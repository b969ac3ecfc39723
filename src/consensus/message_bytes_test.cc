// The bytes of Raft messages, as replicas write them. Earlier releases send and expect exactly these, so a new version of
// the engine must keep them. The receiver acts on each message, which shows that it reads them as before.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/testing/pinned_bytes.h"
#include "consensus/testing/probe_net.h"

namespace quorate::consensus::testing {
namespace {

class MessageBytesTest : public ::testing::Test {
 protected:
  MessageBytesTest() {
    net_.drop = [this](const Envelope& envelope) {
      if (envelope.from != ReplicaId{23} && envelope.message.to != ReplicaId{23}) {
        sent_.push_back(HexEncode(envelope.message.bytes));
      }
      return false;
    };
  }

  void Elect() {
    net_.Elect(21);
    sent_.clear();
  }

  // All messages between the replicas 21 (0x15) and 22 (0x16) since the last call.
  void ExpectSent(const std::vector<std::string_view>& notations) {
    net_.Settle();
    std::vector<std::string> expected;
    expected.reserve(notations.size());
    for (const std::string_view notation : notations) {
      expected.push_back(HexEncode(PinnedBytes(notation)));
    }
    EXPECT_EQ(sent_, expected);
    sent_.clear();
  }

  ProbeNet net_{{21, 22, 23}, {ReplicaId{21}, ReplicaId{22}, ReplicaId{23}}};
  std::vector<std::string> sent_;
};

TEST_F(MessageBytesTest, Election) {
  net_.Elect(21);
  ExpectSent({
      "0811 1016 1815 2002 2801 3005 4005 7801",          // pre-vote request
      "0812 1015 1816 2002",                              // pre-vote
      "0805 1016 1815 2002 2801 3005 4005 7801",          // vote request
      "0806 1015 1816 2002",                              // vote
      "0803 1016 1815 2002 2801 3005 3a0410021806 4005",  // append
      "0804 1015 1816 2002 3006 4005",                    // answer
      "0803 1016 1815 2002 2802 3006 4006",               // append
      "0804 1015 1816 2002 3006 4006",                    // answer
  });
  EXPECT_EQ(net_.Leader(), 21U);
}

TEST_F(MessageBytesTest, Entries) {
  Elect();
  ASSERT_TRUE(net_.Propose(21, "data"));
  ExpectSent({
      "0803 1016 1815 2002 2802 3006 3a0a10021807220464617461 4006",  // append
      "0804 1015 1816 2002 3007 4006",                                // answer
      "0803 1016 1815 2002 2802 3007 4007",                           // append
      "0804 1015 1816 2002 3007 4007",                                // answer
  });
  EXPECT_TRUE(net_.Applied(22, "data"));
}

TEST_F(MessageBytesTest, ChangeOfMembers) {
  Elect();
  ASSERT_TRUE(net_.Change(21, {Remove(23)}));
  ExpectSent({
      "0803 1016 1815 2002 2802 3006 3a13080210021807220b1204080110171a03776879 4006",  // append
      "0804 1015 1816 2002 3007 4006",                                                  // answer
      "0803 1016 1815 2002 2802 3007 4007",                                             // append
      "0804 1015 1816 2002 3007 4007",                                                  // answer
  });
  EXPECT_FALSE(net_.at(22).disk().conf_state.Contains(ReplicaId{23}));
}

TEST_F(MessageBytesTest, ReadIndex) {
  Elect();
  ASSERT_TRUE(net_.node(22).ReadIndex("read"));
  ExpectSent({
      "080f 1015 1816 2802 3a06220472656164",       // read index; earlier releases ignore its term
      "0810 1016 1815 2002 3006 3a06220472656164",  // answer
  });
  EXPECT_EQ(net_.at(22).reads.size(), 1U);
}

TEST_F(MessageBytesTest, ReadIndexOfAnEarlierRelease) {
  Elect();
  ASSERT_TRUE(net_.node(21).Step(HexDecode("080f101518163a06220472656164").value()));
  ExpectSent({
      "0808 1016 1815 2002 4006 620472656164",      // heartbeat
      "0809 1015 1816 2002 4006 620472656164",      // answer
      "0810 1016 1815 2002 3006 3a06220472656164",  // answer
  });
  EXPECT_EQ(net_.at(22).reads.size(), 1U);
}

TEST_F(MessageBytesTest, TransferOfLeadership) {
  Elect();
  ASSERT_TRUE(net_.node(21).TransferLeader(ReplicaId{22}));
  ExpectSent({
      "080e 1016 1815 2002",  // campaign now
      "0805 1015 1816 2003 2802 3006 4006 7802 621043616d706169676e5472616e73666572",  // vote request
      "0806 1016 1815 2003",                                                           // vote
      "0803 1015 1816 2003 2802 3006 3a0410031807 4006",                               // append
      "0804 1016 1815 2003 3007 4006",                                                 // answer
      "0803 1015 1816 2003 2803 3007 4007",                                            // append
      "0804 1016 1815 2003 3007 4007",                                                 // answer
  });
  EXPECT_EQ(net_.Leader(), 22U);
}

TEST_F(MessageBytesTest, RejectionAndCheckpoint) {
  Elect();
  net_.isolated = {22};
  for (const std::string_view data : {"a", "b", "c"}) {
    ASSERT_TRUE(net_.Propose(21, data));
    net_.Settle();
  }
  net_.at(21).Compact(0);
  net_.isolated.clear();
  ASSERT_TRUE(net_.Propose(21, "d"));
  ExpectSent({
      "0803 1016 1815 2002 2802 3009 3a071002180a220164 4009",                 // append
      "0804 1015 1816 2002 2802 3009 4006 5001 5806",                          // answer
      "0807 1016 1815 2002 4a160a06613b623b633b120c0a0608150816081710091802",  // checkpoint
      "0804 1015 1816 2002 3009",                                              // answer
      "0803 1016 1815 2002 2802 3009 3a071002180a220164 400a",                 // append
      "0804 1015 1816 2002 300a 400a",                                         // answer
  });
  EXPECT_EQ(net_.at(22).installs(), 1U);
}

}  // namespace
}  // namespace quorate::consensus::testing
