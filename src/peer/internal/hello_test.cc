#include "peer/internal/hello.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "peer/refusal.h"

namespace quorate::peer::internal {
namespace {

using testing::HasSubstr;

const std::string kOwnCluster(16, 'c');

Hello From(NodeId node, const std::string& cluster) {
  return {.identity = {.cluster = cluster,
                       .node = node,
                       .incarnation = 7,
                       .peer_address = "b:1",
                       .http_address = "b:2"},
          .channel = Channel::kBulk,
          .expected = NodeId{1},
          .refusal = ""};
}

Identity Mine() {
  return {.cluster = kOwnCluster,
          .node = NodeId{1},
          .incarnation = 1,
          .peer_address = "a:1",
          .http_address = "a:2"};
}

std::string Verdict(const Identity& mine, const Hello& hello) {
  return WhyRefuse(mine, hello).value_or("accepted");
}

TEST(HelloTest, ReadsWhatWasWritten) {
  const Result<Hello> hello = DecodeHello(EncodeHello(From(NodeId{2}, kOwnCluster)));
  ASSERT_TRUE(hello);
  EXPECT_EQ(hello->identity.cluster, kOwnCluster);
  EXPECT_EQ(hello->identity.node, NodeId{2});
  EXPECT_EQ(hello->identity.incarnation, 7U);
  EXPECT_EQ(hello->identity.http_address, "b:2");
  EXPECT_EQ(hello->channel, Channel::kBulk);
  EXPECT_EQ(hello->expected, NodeId{1});
  EXPECT_FALSE(DecodeHello(Frame{}));
}

TEST(HelloTest, AcceptsOnlyOtherNodesOfTheCluster) {
  EXPECT_EQ(Verdict(Mine(), From(NodeId{2}, kOwnCluster)), "accepted");
  EXPECT_THAT(Verdict(Mine(), From(NodeId{1}, kOwnCluster)), HasSubstr("two nodes use the id 1"));
  EXPECT_THAT(Verdict(Mine(), From(NodeId{0}, kOwnCluster)), HasSubstr("has a node id"));
  Hello misled = From(NodeId{2}, kOwnCluster);
  misled.expected = NodeId{3};
  EXPECT_EQ(Verdict(Mine(), misled), "this is node 1, not node 3");
  EXPECT_THAT(Verdict(Identity{}, From(NodeId{2}, kOwnCluster)), HasSubstr("not joined"));
}

TEST(HelloTest, TellsItselfFromATwin) {
  Hello own = From(NodeId{1}, kOwnCluster);
  own.identity = Mine();
  EXPECT_EQ(Verdict(Mine(), own), kAskedItself);
  Hello elsewhere = own;
  elsewhere.identity.peer_address = "b:1";
  EXPECT_THAT(Verdict(Mine(), elsewhere), HasSubstr("two nodes use the id 1"));
  ++own.identity.incarnation;
  EXPECT_THAT(Verdict(Mine(), own), HasSubstr("two nodes use the id 1"));
}

TEST(HelloTest, NamesBothClustersWithoutTheirIds) {
  const std::string refusal = Verdict(Mine(), From(NodeId{2}, std::string(16, 'd')));
  EXPECT_THAT(refusal, HasSubstr("cluster 63636363 "));
  EXPECT_THAT(refusal, HasSubstr("cluster 64646464"));
  EXPECT_THAT(refusal, Not(HasSubstr("6363636363")));
}

TEST(HelloTest, LetsANewNodeOnlyMakeSingleCalls) {
  Hello joining = From(NodeId{}, "");
  EXPECT_THAT(Verdict(Mine(), joining), HasSubstr("may only ask to join"));
  joining.channel.reset();
  EXPECT_EQ(Verdict(Mine(), joining), "accepted");
}

TEST(HelloTest, AgreesOnTheNewestCommonVersion) {
  EXPECT_EQ(CommonVersion({1, 3}, {2, 5}), 3U);
  EXPECT_EQ(CommonVersion({1, 2}, {3, 5}), std::nullopt);
  Hello newer = From(NodeId{2}, kOwnCluster);
  newer.identity.versions = {.min = 1000, .max = 1001};
  EXPECT_THAT(Verdict(Mine(), newer), HasSubstr("1000 to 1001"));
}

TEST(HelloTest, AcceptsThePreviousReleaseAndRefusesOlderOnes) {
  Hello other = From(NodeId{2}, kOwnCluster);
  other.identity.versions = {.min = 1, .max = 6};  // Its cluster was never finalized.
  EXPECT_EQ(Verdict(Mine(), other), "accepted");
  other.identity.versions = {.min = 5, .max = 5};
  EXPECT_THAT(Verdict(Mine(), other), HasSubstr("upgrade the node with the earlier release"));
}

}  // namespace
}  // namespace quorate::peer::internal
