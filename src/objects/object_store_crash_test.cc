// The life of packs with the process ended at each operation on files, and the power cut: whatever
// the log says of them by then is made true by what a start does (txn/internal/apply/recovery.h), and
// nothing else is left.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "base/testing/seeds.h"
#include "env/testing/power_cut_files.h"
#include "git/testing/pack_builder.h"
#include "objects/testing/store_life.h"

namespace quorate::objects {
namespace {

using env::PowerCutFiles;

SentPack SmallPack(const std::string& text) {
  const git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, text);
  return {.bytes = push.pack, .tip = push.commit};
}

// More objects than stay in memory.
SentPack PackOfManyObjects() {
  git::PackBuilder builder;
  std::vector<git::TreeItem> items;
  for (int i = 0; i < 120; ++i) {
    const std::string name = std::to_string(1000 + i);
    items.push_back({"100644", name, builder.Blob("file " + name)});
  }
  const git::ObjectId tip = builder.Commit({.tree = builder.Tree(items), .parents = {}});
  return {.bytes = builder.Finish(), .tip = tip};
}

// More bytes than an entry carries.
SentPack LargePack() {
  git::PackBuilder builder;
  Prng prng(7);
  std::string noise(200'000, '\0');
  std::ranges::generate(noise, [&prng] { return static_cast<char>(prng.Next()); });
  const git::ObjectId tree = builder.Tree({{"100644", "noise", builder.Blob(noise)}});
  const git::ObjectId tip = builder.Commit({.tree = tree, .parents = {}});
  return {.bytes = builder.Finish(), .tip = tip};
}

struct Story {
  std::string name;
  std::vector<SentPack> packs;
  std::function<bool(StoreLife&, const std::vector<SentPack>&)> play;
};

std::vector<Story> Stories() {
  const SentPack small = SmallPack("one");
  const SentPack other = SmallPack("two");
  const SentPack large = LargePack();
  return {
      {"Small",
       {small, other},
       [](StoreLife& life, const std::vector<SentPack>& packs) {
         return life.Open() && life.Commit(packs[0]) && life.Sync() && life.Commit(packs[1]) &&
                life.Open();
       }},
      {"ManyObjects",
       {PackOfManyObjects()},
       [](StoreLife& life, const std::vector<SentPack>& packs) {
         return life.Open() && life.Commit(packs[0]) && life.Open() && life.Sync();
       }},
      {"BesideTheLog",
       {large, small},
       [](StoreLife& life, const std::vector<SentPack>& packs) {
         return life.Open() && life.Commit(packs[0]) && life.Commit(packs[1]) && life.Open() &&
                life.Sync();
       }},
      {"BesideTheLogAndRefused",
       {large},
       [](StoreLife& life, const std::vector<SentPack>& packs) {
         return life.Open() && life.Receive(packs[0]) && life.Persist() && life.Discard() &&
                life.Open();
       }},
      {"BesideTheLogAndAppliedAfterTheStart",
       {large},
       [](StoreLife& life, const std::vector<SentPack>& packs) {
         return life.Open() && life.Receive(packs[0]) && life.Persist() && life.Append(packs[0]) &&
                life.Open() && life.Apply() && life.Sync();
       }},
      {"BesideTheLogTwice",
       {large},
       [](StoreLife& life, const std::vector<SentPack>& packs) {
         return life.Open() && life.Commit(packs[0]) && life.Sync() && life.Commit(packs[0]) &&
                life.Open();
       }},
  };
}

class ObjectStoreCrashTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  enum class Loss { kNone, kBytes, kHalfTheNames, kAllNames };

  static void CutPower(StoreLife& life, Loss loss) {
    const std::size_t names = life.files().unsynced();
    switch (loss) {
      case Loss::kNone:
        life.CutPower(names, PowerCutFiles::Bytes::kKept);
        break;
      case Loss::kBytes:
        life.CutPower(names, PowerCutFiles::Bytes::kTorn);
        break;
      case Loss::kHalfTheNames:
        life.CutPower(names / 2, PowerCutFiles::Bytes::kTorn);
        break;
      case Loss::kAllNames:
        life.CutPower(0, PowerCutFiles::Bytes::kTorn);
        break;
    }
  }
};

TEST_P(ObjectStoreCrashTest, WhatTheLogNamesIsThereAndNothingElse) {
  const Story story = Stories()[GetParam()];
  StoreLife whole;
  ASSERT_TRUE(story.play(whole, story.packs));
  const std::uint64_t calls = whole.files().calls();
  whole.CheckExactly(story.packs);
  EXPECT_GT(calls, 10u);
  const std::uint64_t step = kSanitized ? 4 : 1;
  for (std::uint64_t fatal = 1; fatal <= calls; fatal += step) {
    // The worst, and another in turn.
    for (const Loss loss : {Loss::kAllNames, static_cast<Loss>(fatal % 3)}) {
      SCOPED_TRACE("ended at call " + std::to_string(fatal) + ", loss " +
                   std::to_string(static_cast<int>(loss)));
      StoreLife life;
      life.files().EndAt(fatal);
      ASSERT_FALSE(story.play(life, story.packs));
      CutPower(life, loss);
      life.CheckExactly(story.packs);
      if (HasFailure()) {
        return;
      }
    }
  }
}

// A thin pack whose delta has a file of PackOfManyObjects() as its base.
SentPack ThinPack() {
  git::PackBuilder builder;
  const git::ObjectId blob =
      builder.ReferenceDelta(git::ObjectType::kBlob, "file 1000", "file 1000, changed");
  const git::ObjectId tree = builder.Tree({{"100644", "file", blob}});
  const git::ObjectId tip = builder.Commit({.tree = tree, .parents = {}});
  return {.bytes = builder.Finish(), .tip = tip};
}

// `first` is durable, and brought the base of a thin pack. `again` brings it once more, in the same
// run and at the next start. The power goes before the next sync.
void BringADeltaBaseAgain(const SentPack& first, const SentPack& again) {
  StoreLife life;
  ASSERT_TRUE(life.Open() && life.Commit(first) && life.Sync());
  ASSERT_TRUE(life.Commit(ThinPack()) && life.Commit(again));
  for (int start = 0; start < 2; ++start) {
    life.CutPower(life.files().unsynced(), PowerCutFiles::Bytes::kTorn);
    ASSERT_TRUE(life.Open()) << "start " << start << ": " << life.error();
  }
  life.CheckIntact({first, ThinPack(), again});
}

TEST(ObjectStoreRedoTest, ASmallPackThatIsDurableStaysWhole) {
  BringADeltaBaseAgain(SmallPack("file 1000"), SmallPack("file 1000"));
}

TEST(ObjectStoreRedoTest, APackThatIsDurableStaysWhole) {
  BringADeltaBaseAgain(PackOfManyObjects(), PackOfManyObjects());
}

// Each directory of the store is new, and the large pack moved from one to another. Housekeeping syncs only some of them.
TEST(ObjectStoreRedoTest, APackThatTheIndexNamesStays) {
  StoreLife life({.indexed_objects_min = 1});
  ASSERT_TRUE(life.Open() && life.Commit(LargePack()) && life.Repack(/*everything=*/false));
  life.CutPower(0, PowerCutFiles::Bytes::kTorn);
  life.CheckIntact({LargePack()});
}

// The process is killed, the disk keeps everything, and the start writes the same pack under the same
// name. So does the start after a start that was killed.
TEST(ObjectStoreRedoTest, APackThatTheRedoWritesAgainStays) {
  StoreLife life({.recent_packs_max = 2});
  const std::vector<SentPack> sent = {SmallPack("1"), SmallPack("2"), SmallPack("3")};
  ASSERT_TRUE(life.Open() && life.Commit(sent[0]) && life.Commit(sent[1]) && life.Commit(sent[2]));
  for (int start = 0; start < 3; ++start) {
    life.CheckIntact(sent);
  }
}

INSTANTIATE_TEST_SUITE_P(Stories, ObjectStoreCrashTest,
                         ::testing::Range(std::size_t{0}, Stories().size()),
                         [](const auto& tested) { return Stories()[tested.param].name; });

}  // namespace
}  // namespace quorate::objects
