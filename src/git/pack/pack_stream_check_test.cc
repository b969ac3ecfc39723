#include "git/pack/pack_stream_check.h"

#include <gtest/gtest.h>

#include <string>

#include "git/pack/pack_format.h"
#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

bool PassesInPieces(ObjectFormat format, std::string_view pack, std::size_t piece) {
  PackStreamCheck check(format);
  for (; !pack.empty(); pack.remove_prefix(std::min(piece, pack.size()))) {
    if (!check.Update(pack.substr(0, piece))) {
      return false;
    }
  }
  return check.IsComplete();
}

TEST(PackStreamCheckTest, AWholePackPassesInPiecesOfAnySize) {
  for (const ObjectFormat format : {ObjectFormat::kSha1, ObjectFormat::kSha256}) {
    const std::string pack = MakeSmallPush(format, std::string(200'000, 'a'), {}).pack;
    for (const std::size_t piece : {1U, 7U, 1U << 20}) {
      EXPECT_TRUE(PassesInPieces(format, pack, piece));
      EXPECT_FALSE(PassesInPieces(format, pack.substr(0, pack.size() - 1), piece));
      EXPECT_FALSE(PassesInPieces(format, pack + "x", piece));
    }
  }
}

TEST(PackStreamCheckTest, EachChangedByteOfAnEntryIsNoticed) {
  const std::string pack = MakeSmallPush(ObjectFormat::kSha1, "some text", {}).pack;
  for (std::size_t at = kPackHeaderSize; at < pack.size() - RawSize(ObjectFormat::kSha1); ++at) {
    std::string changed = pack;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(PassesInPieces(ObjectFormat::kSha1, changed, 16)) << at;
  }
}

}  // namespace
}  // namespace quorate::git
