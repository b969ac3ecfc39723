#include "git/pack/delta_resolver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

class DeltaResolverTest : public ::testing::Test {
 protected:
  static constexpr int kDepth = 200;

  // Builds a chain of deltas. Each of its objects also has a leaf, which comes later in the pack.
  void AddComb(const std::string& root, bool by_offsets) {
    std::string base = root;
    const auto add_delta = [&](const std::string& content) {
      expected_.insert(by_offsets ? builder_.OffsetDelta(IdOf(kFormat, kBlob, base), content)
                                  : builder_.ReferenceDelta(kBlob, base, content));
    };
    for (int depth = 0; depth < kDepth; ++depth) {
      const std::string next = root + std::to_string(depth);
      add_delta(next);
      add_delta(next + " leaf");
      base = next;
    }
  }

  // Every content goes through `spill`, so that the test sees how many are held.
  Status Resolve(std::uint64_t bases_max, std::size_t threads = 1) {
    const std::string pack = builder_.Finish();
    const auto visit = [this](const PackObject& object) {
      EXPECT_EQ(object.id, IdOf(kFormat, object.type, *object.content));
      const std::lock_guard lock(mutex_);
      EXPECT_TRUE(visited_.insert(object.id).second);
      return Ok();
    };
    PackScan scan(kFormat, {}, visit);
    QUORATE_TRY(scan.Add(pack));
    ScannedPack scanned = QUORATE_TRY(scan.Finish());
    return ResolveDeltas(
        scanned, pack,
        {.visit = visit,
         .find_base = std::bind_front(&DeltaResolverTest::FindBase, this),
         .memory = {.bytes_max = 1, .spill = std::bind_front(&DeltaResolverTest::Spill, this)},
         .bases_bytes_max = bases_max,
         .threads = threads,
         .cancelled = cancel_.get_token()});
  }
  Result<std::optional<OutsideBase>> FindBase(const ObjectId& id) const {
    return id == IdOf(kFormat, kBlob, outside_)
               ? std::optional(OutsideBase{kBlob, HeldBytes::Of(outside_)})
               : std::nullopt;
  }
  Result<HeldBytes> Spill(std::uint64_t size, const ContentMemory::Write& write) {
    const std::shared_ptr<std::string> bytes(new std::string, [this](const std::string* released) {
      --held_;
      delete released;
    });
    most_held_ = std::max(most_held_.load(), ++held_);
    ++spills_;
    QUORATE_TRY(write([&bytes](std::string_view piece) { return *bytes += piece, Ok(); }));
    EXPECT_EQ(bytes->size(), size);
    return HeldBytes{.bytes = *bytes, .owner = bytes};
  }

  static constexpr ObjectFormat kFormat = ObjectFormat::kSha1;
  static constexpr ObjectType kBlob = ObjectType::kBlob;
  const std::string outside_ = "a base outside the pack";
  PackBuilder builder_;
  std::set<ObjectId> expected_;
  std::stop_source cancel_;
  std::mutex mutex_;
  std::set<ObjectId> visited_;
  std::atomic<int> held_ = 0;
  std::atomic<int> most_held_ = 0;
  std::atomic<int> spills_ = 0;
};

TEST_F(DeltaResolverTest, DeltasByOffsetNeedFewBasesAndAreAppliedOnce) {
  expected_.insert(builder_.Blob("root"));
  AddComb("root", /*by_offsets=*/true);

  ASSERT_TRUE(Resolve(1000));

  EXPECT_EQ(visited_, expected_);
  EXPECT_LE(most_held_, 3);  // A base, a delta and its result.
  EXPECT_EQ(spills_, 1 + 2 * 2 * kDepth);
}

TEST_F(DeltaResolverTest, ForgottenBasesAreComputedAgain) {
  expected_.insert(builder_.Blob("root"));
  AddComb("root", /*by_offsets=*/false);
  AddComb(outside_, /*by_offsets=*/false);

  ASSERT_TRUE(Resolve(20));

  EXPECT_EQ(visited_, expected_);
  EXPECT_LE(most_held_, 20 + 2);
  // One walk from the root brings back 20 bases, not one.
  EXPECT_GT(spills_, 2 * (1 + 2 * 2 * kDepth));
  EXPECT_LT(spills_, 2 * 20 * kDepth);
}

TEST_F(DeltaResolverTest, ThreadsVisitEachObjectOnce) {
  for (const std::string root : {"a", "b", "c", "d", "e", "f"}) {
    expected_.insert(builder_.Blob(root + " root"));
    AddComb(root + " root", /*by_offsets=*/root < "d");
  }
  AddComb(outside_, /*by_offsets=*/false);

  ASSERT_TRUE(Resolve(50, 4));

  EXPECT_EQ(visited_, expected_);
}

TEST_F(DeltaResolverTest, AMissingBaseIsNamedAndACancellationEndsTheWork) {
  AddComb("nowhere", /*by_offsets=*/false);
  EXPECT_TRUE(Resolve(50, 4).error().message().contains("unresolved delta"));

  cancel_.request_stop();
  EXPECT_EQ(Resolve(50, 4).error().code(), Code::kCancelled);
}

}  // namespace
}  // namespace quorate::git
