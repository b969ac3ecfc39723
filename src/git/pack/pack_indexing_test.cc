#include "git/pack/pack_indexing.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "git/pack/pack_index.h"
#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

TEST(PackIndexingTest, OffsetsOfAnySizeAreReadBack) {
  constexpr ObjectFormat kFormat = ObjectFormat::kSha1;
  PackIndexEntries entries;
  for (const std::uint64_t offset : {12ULL, (1ULL << 31) - 1, 1ULL << 31, 1ULL << 32, 5ULL << 40}) {
    entries[PackBuilder(kFormat).Blob(std::to_string(offset))] = {.offset = offset};
  }
  const std::string bytes = WritePackIndex(kFormat, entries, std::string(RawSize(kFormat), 'c'));

  const PackIndex index = PackIndex::Parse(kFormat, bytes).value();
  for (const auto& [id, entry] : entries) {
    EXPECT_EQ(index.OffsetAt(index.names().Find(id).value()), entry.offset);
  }
}

}  // namespace
}  // namespace quorate::git
