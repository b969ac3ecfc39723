// Nodes of two releases exchange these bytes. A change needs another name for the call.
#include "offload/call_fields.h"

#include <gtest/gtest.h>

#include <string>

#include "base/bytes.h"

namespace quorate::offload {
namespace {

template <class T>
void ExpectBytes(const T& value, const std::string& hex) {
  EXPECT_EQ(HexEncode(EncodeFields(value)), hex);
  EXPECT_EQ(HexEncode(EncodeFields(DecodeFields<T>(HexDecode(hex).value()).value())), hex);
}

TEST(CallFieldsTest, BytesArePinned) {
  const Sha256Digest id = Sha256("a");
  const std::string id_bytes = "20" + id.ToHex();
  ExpectBytes(Question{.partitions = {PartitionId{7}}, .settles = true, .ids = {id}},
              "0107010001" + id_bytes + "00");
  const ReplicaFiles replica{.applied = {9},
                             .tally = {1, 2, 3, 4},
                             .in_bucket = {txn::LfsFile{.id = id, .size = 5, .copy = 6}}};
  ExpectBytes(Answer{.unusable = "u", .troubles = {"t"}, .replicas = {replica}},
              "01750101740001090102030401" + id_bytes + "0506");
}

}  // namespace
}  // namespace quorate::offload
