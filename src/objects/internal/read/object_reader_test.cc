#include "objects/internal/read/object_reader.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "git/testing/object_map.h"

namespace quorate::objects {
namespace {

TEST(ResolveTargetTest, ManyReferencesIntoAChainOfTagsReadItOnce) {
  git::ObjectMap objects;
  const git::ObjectId blob = objects.Blob("x");
  std::vector<git::ObjectId> chain = {objects.Add(
      git::ObjectType::kTag, git::TagContent({.target = blob, .type = git::ObjectType::kBlob}))};
  while (chain.size() < 500) {
    chain.push_back(
        objects.Add(git::ObjectType::kTag,
                    git::TagContent({.target = chain.back(), .type = git::ObjectType::kTag})));
  }
  int reads = 0;
  const internal::ObjectSource source{
      .find_head =
          [&objects](const git::ObjectId& id) {
            return std::optional(internal::ObjectHead{.type = objects.all().at(id).type});
          },
      .find =
          [&](const git::ObjectId& id) {
            ++reads;
            return objects.Find(id);
          }};

  internal::PeeledTags known;
  for (const git::ObjectId& tag : chain) {
    EXPECT_EQ(internal::ResolveTarget(tag, source, known).value().peeled, blob);
  }
  EXPECT_LE(reads, 1000);
  EXPECT_EQ(internal::ResolveTarget(blob, source, known).value().peeled, std::nullopt);
}

}  // namespace
}  // namespace quorate::objects
