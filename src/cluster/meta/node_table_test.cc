#include "cluster/meta/node_table.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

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

}  // namespace
}  // namespace quorate::cluster
