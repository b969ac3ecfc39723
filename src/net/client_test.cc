#include "net/client.h"

#include <gtest/gtest.h>

#include <array>

namespace quorate::net {
namespace {

using std::chrono::seconds;
using Side = Client::Side;
using Wait = Client::Wait;

TEST(ClientTest, ItIsOverdueOnlyWhileSomethingWaitsForIt) {
  Client client([] {});
  EXPECT_EQ(client.due(), Client::Time::max());
  {
    const Wait wait(client, Side::kSends, seconds(5));
    EXPECT_EQ(client.due(), seconds(5));
  }
  EXPECT_EQ(client.due(), Client::Time::max());
}

TEST(ClientTest, OneThatIsInTimeOnOneSideIsInTime) {
  Client client([] {});
  const Wait sends(client, Side::kSends, seconds(5));
  const Wait reads(client, Side::kReads, seconds(70));

  EXPECT_EQ(client.due(), seconds(70));
}

TEST(ClientTest, TheOneThatIsOverdueForLongestIsFound) {
  int cut = 0;
  Client first([&cut] { cut += 1; });
  Client second([&cut] { cut += 10; });
  Client third([&cut] { cut += 100; });
  const Wait first_waits(first, Side::kReads, seconds(20));
  const Wait second_waits(second, Side::kReads, seconds(10));
  const std::array<Client*, 3> all = {&first, &second, &third};

  EXPECT_EQ(MostOverdue(all, seconds(9)), nullptr);
  EXPECT_EQ(MostOverdue(all, seconds(30)), &second);
  second.CutOff();
  second.CutOff();
  EXPECT_EQ(cut, 10);
  EXPECT_EQ(MostOverdue(all, seconds(30)), &first);
  EXPECT_EQ(MostOverdue(std::array<Client*, 0>(), seconds(30)), nullptr);
}

}  // namespace
}  // namespace quorate::net
