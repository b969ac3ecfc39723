#include "cluster/meta/node_table.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

TEST(NodeRecordTest, AZoneChangesTheVersion) {
  NodeRecord record{.incarnation = 258, .peer_address = "a:1", .http_address = "b:2"};
  EXPECT_EQ(HexEncode(record.Encode()), "0101000000000000010203613a31623a32");
  EXPECT_EQ(*NodeRecord::Decode(record.Encode()), record);

  record.zone = "east";
  EXPECT_EQ(HexEncode(record.Encode()), "0201000000000000010203613a310465617374623a32");
  EXPECT_EQ(*NodeRecord::Decode(record.Encode()), record);
}

TEST(NodeRecordTest, DamageIsFound) {
  const NodeRecord record{.peer_address = "a:1", .http_address = {}, .zone = "east"};
  const std::string bytes = record.Encode();
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(NodeRecord::Decode(bytes.substr(0, size))) << size;
  }
}

// The table gets no keys here, so its copy lags as that of a follower can.
TEST(NodeTableTest, AChangeOfStateOutlastsNewAddressesButNotAnotherState) {
  const env::TemporaryFolder folder;
  World world(folder.path(), LogMode::kRaft);
  ASSERT_TRUE(world.Open());
  txn::TransactionManager& meta = world.node->meta();
  NodeTable table([](NodeId, const NodeRecord&) {});
  ASSERT_TRUE(table.Load(meta));
  const NodeId node = table.Join({.peer_address = "b:1", .http_address = ""}).value();
  ASSERT_TRUE(table.Load(meta));
  ASSERT_TRUE(table.Announce(node, {.peer_address = "b:1", .http_address = "b:2"}));

  EXPECT_TRUE(table.SetState(node, NodeRecord::State::kLeaving));
  EXPECT_TRUE(table.Announce(node, {.peer_address = "b:3", .http_address = ""}));
  EXPECT_FALSE(table.SetState(node, NodeRecord::State::kDrained));

  EXPECT_EQ(
      ReadNodes(meta.LocalSnapshot().value())->at(node),
      (NodeRecord{
          .state = NodeRecord::State::kLeaving, .peer_address = "b:3", .http_address = "b:2"}));
}

TEST(NodeRecordTest, ARolePrecedesTheRecord) {
  const NodeRecord record{.incarnation = 258,
                          .peer_address = "a:1",
                          .http_address = "",
                          .role = NodeRecord::Role::kReadReplica,
                          .hold = {"a/", "b"}};
  const std::string bytes = record.Encode();
  EXPECT_EQ(HexEncode(bytes), "0301612f0a620a000101000000000000010203613a31");
  EXPECT_EQ(*NodeRecord::Decode(bytes), record);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(NodeRecord::Decode(bytes.substr(0, size))) << size;
  }
}

TEST(NodeTableTest, AReadReplicaKeepsItsRoleUntilNoFullNodeIsLeft) {
  using Role = NodeRecord::Role;
  const env::TemporaryFolder folder;
  World world(folder.path(), LogMode::kRaft);
  ASSERT_TRUE(world.Open());
  txn::TransactionManager& meta = world.node->meta();
  NodeTable table([](NodeId, const NodeRecord&) {});
  ASSERT_TRUE(table.Load(meta));
  const NodeId full =
      table.Join({.incarnation = 1, .peer_address = "a:1", .http_address = ""}).value();
  const NodeId reader =
      table.Join({.peer_address = "b:1", .http_address = "", .role = Role::kReadReplica}).value();

  ASSERT_EQ(table.Join({.peer_address = "b:2", .http_address = ""}).value(), reader);
  ASSERT_TRUE(table.Announce(reader, {.peer_address = "b:3", .http_address = ""}));
  ASSERT_TRUE(table.PromoteIfNoFullNode());
  ASSERT_TRUE(table.Load(meta));
  EXPECT_EQ(table.FindRole(reader), Role::kReadReplica);

  ASSERT_TRUE(table.SetState(full, NodeRecord::State::kRemoved));
  ASSERT_TRUE(table.PromoteIfNoFullNode());
  ASSERT_TRUE(table.Load(meta));
  EXPECT_EQ(table.FindRole(reader), Role::kPromoted);
}

}  // namespace
}  // namespace quorate::cluster
