#include "objects/internal/read/object_reader.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "git/testing/object_map.h"

namespace quorate::git {
namespace {

TEST(ResolveTargetTest, ManyReferencesIntoAChainOfTagsReadItOnce) {
  ObjectMap objects;
  const ObjectId blob = objects.Blob("x");
  std::vector<ObjectId> chain = {
      objects.Add(ObjectType::kTag, TagContent({.target = blob, .type = ObjectType::kBlob}))};
  while (chain.size() < 500) {
    chain.push_back(objects.Add(ObjectType::kTag,
                                TagContent({.target = chain.back(), .type = ObjectType::kTag})));
  }
  int reads = 0;
  const internal::ObjectSource source{
      .find_head =
          [&objects](const ObjectId& id) {
            return std::optional(internal::ObjectHead{.type = objects.all().at(id).type});
          },
      .find =
          [&](const ObjectId& id) {
            ++reads;
            return objects.Find(id);
          }};

  internal::PeeledTags known;
  for (const ObjectId& tag : chain) {
    EXPECT_EQ(internal::ResolveTarget(tag, source, known).value().peeled, blob);
  }
  EXPECT_LE(reads, 1000);
  EXPECT_EQ(internal::ResolveTarget(blob, source, known).value().peeled, std::nullopt);
}

}  // namespace
}  // namespace quorate::git
