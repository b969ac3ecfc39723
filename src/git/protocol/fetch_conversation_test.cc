#include "git/protocol/fetch_conversation.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/testing/pieces.h"

namespace quorate::git {
namespace {

using Requests = std::vector<std::string>;

Requests RequestsIn(FetchConversation& conversation, const std::string& said) {
  Requests requests;
  for (const std::string& piece : PiecesOf(said, 3)) {
    std::string_view input = piece;
    while (const std::optional<std::string> request = conversation.Take(input).value()) {
      requests.push_back(*request);
    }
  }
  return requests;
}

TEST(FetchConversationTest, InVersion2EachRequestStandsAlone) {
  FetchConversation conversation(/*is_v2=*/true, 100);
  const std::string list = "0013command=ls-refs0000";
  const std::string fetch = "0011command=fetch0001000awant a0008done0000";
  EXPECT_EQ(RequestsIn(conversation, list + fetch), (Requests{list, fetch}));
  EXPECT_TRUE(conversation.is_idle());
  EXPECT_FALSE(conversation.ended());
  EXPECT_EQ(RequestsIn(conversation, "0000"), Requests());
  EXPECT_TRUE(conversation.ended());
}

std::string PassedOf(FetchConversation& conversation, const std::string& answer) {
  std::string passed;
  for (const std::string& piece : PiecesOf(answer, 3)) {
    passed += conversation.Pass(piece).value();
  }
  return passed;
}

TEST(FetchConversationTest, BeforeVersion2OnlyCommonHavesAreRepeatedAndAcknowledgedOnce) {
  FetchConversation conversation(/*is_v2=*/false, 100);
  const std::string first = "000awant a0000000ahave b000ahave c0000";
  const std::string repeated = "000awant a0000000bhave b\n";
  const std::string common = "0011ACK b common\n";
  EXPECT_EQ(RequestsIn(conversation, first), Requests{first});
  EXPECT_EQ(PassedOf(conversation, common + "0008NAK\n"), common + "0008NAK\n");
  EXPECT_EQ(RequestsIn(conversation, "000ahave d0000"), Requests{repeated + "000ahave d0000"});
  EXPECT_EQ(PassedOf(conversation, common + "0010ACK d ready\n0008NAK\n"),
            "0010ACK d ready\n0008NAK\n");
  EXPECT_EQ(RequestsIn(conversation, "0009done\n"), Requests{repeated + "0009done\n"});
  EXPECT_TRUE(conversation.ended());
  EXPECT_EQ(PassedOf(conversation, common + "000aACK b\nPACK" + common),
            "000aACK b\nPACK" + common);
}

TEST(FetchConversationTest, AClientWithoutMultiAckGetsOneAcknowledgement) {
  FetchConversation conversation(/*is_v2=*/false, 100);
  RequestsIn(conversation, "000awant a0000000ahave b0000");
  EXPECT_EQ(PassedOf(conversation, "000aACK b\n"), "000aACK b\n");
  RequestsIn(conversation, "0009done\n");
  EXPECT_EQ(PassedOf(conversation, "000aACK b\nPACK and more"), "PACK and more");
}

TEST(FetchConversationTest, TheClientSeesTheShallowBordersOnce) {
  FetchConversation conversation(/*is_v2=*/false, 100);
  const std::string wants = "000awant a000cdeepen 10000";
  EXPECT_EQ(RequestsIn(conversation, wants), Requests{wants});
  EXPECT_EQ(conversation.Pass("000dshallow a0000").value(), "000dshallow a0000");
  EXPECT_EQ(RequestsIn(conversation, "0008done"), Requests{wants + "0008done"});
  EXPECT_EQ(conversation.Pass("000dshallow a00").value(), "");
  EXPECT_EQ(conversation.Pass("000008NAK\n").value(), "0008NAK\n");
  EXPECT_EQ(conversation.Pass("PACK").value(), "PACK");
}

TEST(FetchConversationTest, KnowsWhereTheClientHasStopped) {
  FetchConversation conversation(/*is_v2=*/false, 100);
  RequestsIn(conversation, "000awant");
  EXPECT_FALSE(conversation.is_between_packets());
  RequestsIn(conversation, " a");
  EXPECT_TRUE(conversation.is_between_packets());
  EXPECT_FALSE(conversation.is_idle());
}

TEST(FetchConversationTest, RefusesMalformedPacketsAndLongRequests) {
  for (const bool is_v2 : {false, true}) {
    const auto code_of = [is_v2](std::string_view input) {
      return FetchConversation(is_v2, 19).Take(input).error().code();
    };
    EXPECT_EQ(code_of("want"), Code::kInvalidArgument);
    EXPECT_EQ(code_of("000awant a000awant b"), Code::kResourceExhausted);
  }
}

}  // namespace
}  // namespace quorate::git
