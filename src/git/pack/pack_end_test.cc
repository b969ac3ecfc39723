#include "git/pack/pack_end.h"

#include <gtest/gtest.h>

#include <string>

#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

// A whole object, a large one, and a delta of each kind.
std::string Pack(ObjectFormat format) {
  PackBuilder builder(format);
  const ObjectId hello = builder.Blob("hello");
  builder.Blob(std::string(300'000, 'x') + "end");
  builder.OffsetDelta(hello, "hello world");
  builder.ReferenceDelta(ObjectType::kBlob, "hello", "hello there");
  return builder.Finish();
}

TEST(PackEndTest, IsFoundInAnyPieces) {
  for (const ObjectFormat format : {ObjectFormat::kSha1, ObjectFormat::kSha256}) {
    const std::size_t hash = format == ObjectFormat::kSha1 ? 20 : 32;
    const std::string pack = Pack(format);
    const std::string stream = pack + "what follows";
    for (const std::size_t piece :
         {std::size_t{1}, std::size_t{7}, std::size_t{4096}, stream.size()}) {
      PackEnd end(hash);
      std::size_t used = 0;
      while (!end.reached()) {
        ASSERT_LT(used, stream.size());
        used += end.Feed(std::string_view(stream).substr(used, piece)).value();
      }
      EXPECT_EQ(used, pack.size()) << piece;
    }
  }
}

TEST(PackEndTest, AnEmptyPackEnds) {
  const std::string pack = PackBuilder().Finish();
  PackEnd end(20);
  EXPECT_EQ(end.Feed(pack + "x").value(), pack.size());
  EXPECT_TRUE(end.reached());
}

TEST(PackEndTest, SomethingElseIsRefused) {
  PackEnd end(20);
  EXPECT_FALSE(end.Feed("this is not a pack at all"));
  PackEnd broken(20);
  std::string pack = Pack(ObjectFormat::kSha1);
  pack[14] = '\xFF';
  EXPECT_FALSE(broken.Feed(pack));
}

}  // namespace
}  // namespace quorate::git
