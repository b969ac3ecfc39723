#include "cluster/meta/catalog.h"

#include <gtest/gtest.h>

#include <string>

#include "base/bytes.h"

namespace quorate::cluster {
namespace {

using State = CatalogRecord::State;

// The worked bytes of docs/formats/catalog.md.
TEST(CatalogRecordTest, BytesAreAsDocumented) {
  const CatalogRecord record{.state = State::kReady,
                             .format = git::ObjectFormat::kSha256,
                             .partition = PartitionId{0x0102},
                             .default_branch = "refs/heads/main"};

  EXPECT_EQ(HexEncode(record.Encode()), "0102020000000000000102726566732f68656164732f6d61696e");
  EXPECT_EQ(CatalogRecord::Decode(record.Encode()).value(), record);
}

TEST(CatalogRecordTest, RefusesWhatItDidNotWrite) {
  const std::string good = CatalogRecord{.partition = PartitionId{2}}.Encode();
  ASSERT_TRUE(CatalogRecord::Decode(good));
  const auto changed = [&](std::size_t at, char to) {
    std::string bytes = good;
    bytes[at] = to;
    return bytes;
  };

  for (const std::string& bad : {std::string(), good.substr(0, 10), changed(0, 2), changed(1, 0),
                                 changed(1, 4), changed(2, 0), changed(2, 3), changed(10, 1)}) {
    const Result<CatalogRecord> decoded = CatalogRecord::Decode(bad);
    ASSERT_FALSE(decoded) << HexEncode(bad);
    EXPECT_EQ(decoded.error().code(), Code::kCorruption);
  }
}

TEST(CatalogRecordTest, AnIdentityNamesTheOriginForGood) {
  CatalogRecord record{.state = State::kReady, .partition = PartitionId{5}, .default_branch = "b"};
  record.identity = {.random = 9, .forked_from = PartitionId{4}, .forked_at = Lsn{7}};

  EXPECT_EQ(HexEncode(record.Encode()),
            "040201"
            "0000000000000005"
            "0000000000000000"
            "0000000000000000"
            "0000000000000009"
            "0000000000000004"
            "0000000000000007"
            "00"
            "62");
  EXPECT_EQ(CatalogRecord::Decode(record.Encode()).value(), record);
}

TEST(CatalogRecordTest, ARenamedOneHasItsFirstName) {
  CatalogRecord record{.state = State::kReady, .partition = PartitionId{5}, .default_branch = "b"};
  record.identity.first_name = "a";
  record.renames = 2;
  const std::string bytes = record.Encode();

  EXPECT_EQ(HexEncode(bytes),
            "050201"
            "0000000000000005" +
                std::string(std::size_t{5} * 16, '0') +
                "0000000000000002"
                "0000000000000001"
                "61"
                "00"
                "62");
  EXPECT_EQ(CatalogRecord::Decode(bytes).value(), record);
  for (std::size_t size = 0; size + 1 < bytes.size(); ++size) {
    EXPECT_FALSE(CatalogRecord::Decode(bytes.substr(0, size))) << size;
  }
}

TEST(CatalogRecordTest, AnUnfinishedForkNamesItsOriginAndItsCreator) {
  CatalogRecord record{
      .state = State::kCreating, .partition = PartitionId{5}, .default_branch = "b"};
  record.origin = PartitionId{4};
  record.forked_by = NodeId{2};

  EXPECT_EQ(HexEncode(record.Encode()),
            "030101"
            "0000000000000005"
            "0000000000000004"
            "0000000000000002"
            "00"
            "62");
  EXPECT_EQ(CatalogRecord::Decode(record.Encode()).value(), record);
}

}  // namespace
}  // namespace quorate::cluster
