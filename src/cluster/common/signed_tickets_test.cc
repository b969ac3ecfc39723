#include "cluster/common/signed_tickets.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "cluster/common/tickets.h"

namespace quorate::cluster {
namespace {

class SignedTicketsTest : public ::testing::Test {
 protected:
  static constexpr NodeId kSigner{2};
  static constexpr std::chrono::hours kSignerClock{7};
  static constexpr std::chrono::hours kServerClock{3};

  std::string Sign() {
    return signer_.Sign({.actor = "ann/laptop", .caller = "may read"}, PartitionId{9},
                        kSignerClock);
  }

  SignedTickets tickets_;
  TicketSigner signer_{kSigner, tickets_.GrantKey(kSigner, "key"), kServerClock - kSignerClock};
};

TEST_F(SignedTicketsTest, EachIsGoodOnceInAnyOrder) {
  const std::string first = Sign();
  const std::string second = Sign();
  EXPECT_EQ(tickets_.GrantKey(kSigner, "other"), "key");

  const auto redeemed = tickets_.Redeem(second, kServerClock).value_or(SignedTickets::Redeemed());
  EXPECT_EQ(redeemed.signer, kSigner);
  EXPECT_EQ(redeemed.client.actor, "ann/laptop");
  EXPECT_EQ(redeemed.client.caller, "may read");
  EXPECT_EQ(redeemed.client.signed_for, PartitionId{9});
  EXPECT_TRUE(tickets_.Redeem(first, kServerClock));
  EXPECT_FALSE(tickets_.Redeem(first, kServerClock));
  EXPECT_FALSE(tickets_.Redeem(second, kServerClock));
}

TEST_F(SignedTicketsTest, AChangedOrShortenedOneIsRefused) {
  const std::string ticket = Sign();
  for (std::size_t at = 0; at < ticket.size(); ++at) {
    std::string changed = ticket;
    changed[at] = ticket[at] == '0' ? '1' : '0';
    EXPECT_FALSE(tickets_.Redeem(changed, kServerClock)) << at;
    EXPECT_FALSE(tickets_.Redeem(ticket.substr(0, at), kServerClock)) << at;
  }
  EXPECT_TRUE(tickets_.Redeem(ticket, kServerClock));
}

TEST_F(SignedTicketsTest, ARestartVoidsTheKey) {
  SignedTickets restarted;
  EXPECT_FALSE(restarted.Redeem(Sign(), kServerClock));
  restarted.GrantKey(kSigner, "other");
  EXPECT_FALSE(restarted.Redeem(Sign(), kServerClock));
}

TEST_F(SignedTicketsTest, TheyExpire) {
  constexpr auto kTooLong = Tickets::kLifetime + std::chrono::seconds(1);
  EXPECT_TRUE(tickets_.Redeem(Sign(), kServerClock + Tickets::kLifetime));
  EXPECT_FALSE(tickets_.Redeem(Sign(), kServerClock + kTooLong));
  EXPECT_FALSE(tickets_.Redeem(Sign(), kServerClock - kTooLong));
}

TEST_F(SignedTicketsTest, ASpentOneStaysSpentAfterManyOthers) {
  const std::string first = Sign();
  ASSERT_TRUE(tickets_.Redeem(first, kServerClock));
  for (std::size_t i = 0; i < SignedTickets::kSpentMax; ++i) {
    ASSERT_TRUE(tickets_.Redeem(Sign(), kServerClock));
  }
  EXPECT_FALSE(tickets_.Redeem(first, kServerClock));
}

}  // namespace
}  // namespace quorate::cluster
