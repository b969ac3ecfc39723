#include "git/protocol/sideband_notice.h"

#include <gtest/gtest.h>

namespace quorate::git {
namespace {

void ExpectWithNotice(std::string_view answer, std::string_view expected) {
  for (std::size_t size = 1; size <= answer.size(); ++size) {
    SidebandNotice notice("old\n");
    std::string sent;
    for (std::size_t at = 0; at < answer.size(); at += size) {
      sent += notice.Pass(answer.substr(at, size), at + size >= answer.size());
    }
    EXPECT_EQ(sent, expected) << "in pieces of " << size;
  }
}

TEST(SidebandNoticeTest, ComesOnceBeforeTheFirstPacketOfABand) {
  ExpectWithNotice("0001000dpackfile\n0007\1PA0007\1CK0000",
                   "0001000dpackfile\n0009\2old\n0007\1PA0007\1CK0000");
}

TEST(SidebandNoticeTest, LeavesOtherAnswersAlone) {
  for (const std::string_view answer :
       {"0008NAK\nPACK0007\1PA", "0008NAK\n00040000", "0008NAK\n00"}) {
    ExpectWithNotice(answer, answer);
  }
}

}  // namespace
}  // namespace quorate::git
