#include "cluster/common/tickets.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kIssued(100);

TEST(TicketsTest, ATicketIsGoodForOneRequest) {
  Tickets tickets;
  tickets.Issue("a", {.actor = "10.0.0.1"}, kIssued);
  tickets.Issue("b", {.actor = "ann/laptop", .caller = "may read"}, kIssued);

  const ReferredClient client = tickets.Redeem("b", kIssued).value_or(ReferredClient());
  EXPECT_EQ(client.actor, "ann/laptop");
  EXPECT_EQ(client.caller, "may read");
  EXPECT_FALSE(tickets.Redeem("b", kIssued));
  EXPECT_FALSE(tickets.Redeem("forged", kIssued));
  EXPECT_TRUE(tickets.Redeem("a", kIssued));
}

TEST(TicketsTest, UnusedTicketsAreDropped) {
  Tickets tickets;
  for (int i = 0; i <= 1000; ++i) {
    tickets.Issue(std::to_string(i), {}, kIssued);
  }

  EXPECT_FALSE(tickets.Redeem("0", kIssued));
  EXPECT_TRUE(tickets.Redeem("1", kIssued));
  EXPECT_TRUE(tickets.Redeem("1000", kIssued));
}

TEST(TicketsTest, ATicketExpires) {
  Tickets tickets;
  tickets.Issue("a", {}, kIssued);
  tickets.Issue("b", {}, kIssued);

  EXPECT_TRUE(tickets.Redeem("a", kIssued + Tickets::kLifetime));
  EXPECT_FALSE(tickets.Redeem("b", kIssued + Tickets::kLifetime + std::chrono::seconds(1)));
}

}  // namespace
}  // namespace quorate::cluster
