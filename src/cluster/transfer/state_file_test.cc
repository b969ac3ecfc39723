#include "cluster/transfer/state_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "base/bytes.h"
#include "base/testing/pinned_bytes.h"
#include "base/testing/prng.h"
#include "kv/testing/memory_store.h"

namespace quorate::cluster {
namespace {

class StateFileTest : public ::testing::Test {
 protected:
  void Put(std::uint64_t partition, const std::string& key, const std::string& value) {
    std::string prefix;
    AppendBigEndian64(prefix, partition);
    kv::WriteBatch batch;
    batch.Put(kv::Family::kState, prefix + key, value);
    ASSERT_TRUE(store_.Write(std::move(batch), {}));
  }

  kv::MemoryStore store_;
};

TEST_F(StateFileTest, HasTheRecordsOfOnePartitionInPinnedBytes) {
  Put(4, "before", "x");
  Put(5, "k", "vv");
  Put(6, "", "after");
  EXPECT_EQ(StateFile(store_, StorageId{5}).Read(0, 100).value(),
            PinnedBytes("00000001 00000002 'kvv'"));
  EXPECT_EQ(StateFile(store_, StorageId{7}).Read(0, 100).value(), "");
}

TEST_F(StateFileTest, PiecesMayBeReadInAnyOrderAndSplitRecords) {
  Prng prng(1);
  std::vector<std::pair<std::string, std::string>> records;
  for (int i = 100; i < 200; ++i) {
    const std::uint64_t factor = prng.Below(3);
    records.emplace_back(std::to_string(i), std::string(factor * prng.Below(99), 'v'));
    Put(5, records.back().first, records.back().second);
  }
  const std::string whole = StateFile(store_, StorageId{5}).Read(0, 1 << 20).value();
  StateFile file(store_, StorageId{5});
  for (int i = 0; i < 500; ++i) {
    const std::size_t offset = prng.Below(whole.size() + 200);
    const std::size_t length = prng.Below(100);
    ASSERT_EQ(file.Read(offset, length).value(),
              whole.substr(std::min(offset, whole.size()), length));
  }
  std::vector<std::pair<std::string, std::string>> taken;
  std::string partial;
  for (std::size_t at = 0; at < whole.size(); at += 37) {
    partial += whole.substr(at, 37);
    std::ranges::move(TakeStateRecords(partial), std::back_inserter(taken));
  }
  EXPECT_EQ(taken, records);
  EXPECT_EQ(partial, "");
}

}  // namespace
}  // namespace quorate::cluster
