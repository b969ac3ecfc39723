// Tests of objects that no reference needs: how they are found, what protects them, and when their bytes go.
#include "objects/drop_plan.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "env/posix/hard_link.h"
#include "env/testing/file_system_wrapper.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class ReadCountingFiles final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Result<std::string> ReadRange(const std::string& path, std::uint64_t offset,
                                std::size_t size) override {
    index_bytes += path.ends_with(".idx") ? size : 0;
    return below().ReadRange(path, offset, size);
  }

  std::size_t index_bytes = 0;
};

class DropPlanTest : public ObjectStoreFixture {
 protected:
  git::ObjectId Push(std::string_view text, const std::vector<git::ObjectId>& parents = {}) {
    const git::SmallPush push = Small(text, parents);
    Install(push.pack);
    return push.commit;
  }
  std::unique_ptr<DropPlan> Plan(const DropRequest& request) {
    Result<std::unique_ptr<DropPlan>> plan = store_->PlanDrop(request);
    EXPECT_TRUE(plan) << plan.error().ToString();
    return plan ? *std::move(plan) : nullptr;
  }
  // The next entry of the log removes what `tips` do not reach.
  void DropAllBut(const std::vector<git::ObjectId>& tips) {
    const std::unique_ptr<DropPlan> plan = Plan({.tips = tips});
    ASSERT_TRUE(plan->StillHolds().value());
    newest_ = newest_.Next();
    ASSERT_TRUE(store_->Drop(newest_, plan->names()));
  }
  Code RefusalOf(const DropRequest& request) {
    const Result<std::unique_ptr<DropPlan>> plan = store_->PlanDrop(request);
    return plan ? Code::kInternal : plan.error().code();
  }
  void Repack(const std::vector<git::ObjectId>& tips, Lsn durable) {
    const Result<RepackReport> report = store_->Repack({.durable = durable, .tips = tips});
    ASSERT_TRUE(report) << report.error().ToString();
  }
  // Whether some file has its bytes.
  bool GitHas(const git::ObjectId& id) {
    const auto hold = store_->PrepareForGit();
    git::GitRepo repo(GetParam());
    return repo.RunOver(store_->objects_directory(), {"cat-file", "-e", id.ToHex()}).status == 0;
  }
  // Leaves one pack with 505 objects, of which the 3 of the returned push are dropped.
  git::SmallPush DropFromOnePack() {
    git::ObjectId kept = Small("").commit;
    Install(Large(500, 10, &kept));
    Push("gone");
    EXPECT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
    DropAllBut({kept});
    return Small("gone");
  }
  std::string PathOfOnly(std::string_view suffix) const {
    std::vector<std::string> names = Files();
    std::erase_if(names, [suffix](const std::string& name) { return !name.ends_with(suffix); });
    EXPECT_EQ(names.size(), 1U);
    return root() + "/" + names.at(0);
  }
  std::size_t Count(const DropPlan& plan) const {
    return plan.names().size() / git::RawSize(GetParam());
  }
};

TEST_P(DropPlanTest, WhatNoTipReachesIsFoundHiddenAndRemoved) {
  const git::ObjectId kept = Push("kept");
  const git::ObjectId gone = Push("gone", {kept});
  EXPECT_EQ(Count(*Plan({.tips = {kept, gone}})), 0U);
  EXPECT_EQ(Count(*Plan({.tips = {kept}})), 3U);

  DropAllBut({kept});
  EXPECT_FALSE(Has(gone));
  EXPECT_TRUE(store_->IsDropped(gone));
  EXPECT_TRUE(GitHas(gone)) << "its bytes go later";
  const git::SmallPush on_it = Small("builds on it", {gone});
  EXPECT_NE(Refusal(on_it.pack).find("did not receive expected object"), std::string::npos);

  Repack({kept}, Lsn{newest_.value - 1});
  EXPECT_TRUE(GitHas(gone)) << "a start may need it once more";
  Repack({kept}, newest_);
  EXPECT_FALSE(GitHas(gone));
  EXPECT_FALSE(store_->IsDropped(gone)) << "there is nothing left to hide";
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);
  ExpectSound({kept});
}

// A follower applies the removals of its leader at any time.
TEST_P(DropPlanTest, ARepackErasesNothingThatIsDroppedWhileItRuns) {
  const git::ObjectId kept = Push("kept");
  const git::ObjectId later = Push("later");
  Push("gone");
  DropAllBut({kept, later});
  const auto drop = [&](std::string_view step) {
    if (step.starts_with("joining")) {
      EXPECT_TRUE(store_->Drop(newest_.Next(), later.raw()));
    }
  };

  EXPECT_FALSE(store_->Repack({.durable = newest_, .on_step = drop}));

  EXPECT_TRUE(GitHas(later));
  Repack({kept}, newest_.Next());
  EXPECT_FALSE(GitHas(later));
}

TEST_P(DropPlanTest, ErasingNeedsRoomOnlyForWhatStays) {
  git::ObjectId gone;
  Install(Large(4, 100'000, &gone));
  const git::ObjectId kept = Push("kept");
  ASSERT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
  DropAllBut({kept});

  const auto repack = [&](std::uint64_t in_need) {
    return store_->Repack(
        {.durable = newest_, .everything = true, .bytes_max = 0, .bytes_max_in_need = in_need});
  };
  EXPECT_EQ(repack(100).error().message(),
            "erasing removed objects needs 1 MiB more free space on the disk");
  EXPECT_TRUE(GitHas(gone));
  EXPECT_TRUE(repack(10'000));
  EXPECT_FALSE(GitHas(gone));
  ExpectSound({kept});
}

TEST_P(DropPlanTest, ErasingStopsAtItsLimitIfADeltaLosesItsBase) {
  Prng prng(1);
  std::string text(200'000, ' ');
  std::ranges::generate(text, [&prng] { return static_cast<char>(prng.Next()); });
  const git::ObjectId gone = Small(text + "longer").commit;
  Install(Small(text + "longer").pack);
  const git::ObjectId kept = Push(text);
  ASSERT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
  ASSERT_LT(store_->Measure().value().bytes, 2 * text.size());
  DropAllBut({kept});

  const Result<RepackReport> report =
      store_->Repack({.durable = newest_, .bytes_max = 0, .bytes_max_in_need = 50'000});
  EXPECT_EQ(report.error().message(), "git pack-objects failed: the disk is full");
  EXPECT_TRUE(GitHas(gone));
  EXPECT_LT(store_->Measure().value().bytes, text.size() + 50'000);
  ExpectSound({kept});
}

TEST_P(DropPlanTest, ASharedPackStaysUntilItIsUnshared) {
  git::ObjectId kept;
  Install(Large(1, 200'000, &kept));
  const git::ObjectId gone = Push("gone");
  ASSERT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
  const std::string fork = directory_.path() + "/shared";
  ASSERT_TRUE(env::MakeHardLink(PathOfOnly(".pack"), fork));
  const git::ObjectId own = Push("own", {kept});
  DropAllBut({own});

  ASSERT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
  EXPECT_TRUE(env::HasOtherNames(fork));
  EXPECT_FALSE(Has(gone));
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);

  ASSERT_TRUE(store_->Repack({.durable = newest_, .unshares = true, .everything = true}));
  EXPECT_FALSE(env::HasOtherNames(fork));
  EXPECT_FALSE(GitHas(gone));

  ASSERT_TRUE(env::MakeHardLink(PathOfOnly(".pack"), fork + "-2"));
  ASSERT_TRUE(store_->Repack({.durable = newest_, .unshares = true, .everything = true}));
  EXPECT_FALSE(env::HasOtherNames(fork + "-2")) << "even if it is the only pack";
  ExpectSound({own});
}

TEST_P(DropPlanTest, APackWhoseLinkARelativeHasLostStaysUntilItsRepair) {
  git::ObjectId kept;
  Install(Large(1, 200'000, &kept));
  const git::ObjectId gone = Push("gone");
  ASSERT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
  const std::filesystem::path pack = PathOfOnly(".pack");
  DropAllBut({Push("own", {kept})});

  ASSERT_TRUE(store_->Repack({.durable = newest_, .lost_by_relatives = {pack.stem().string()}}));
  EXPECT_TRUE(std::filesystem::exists(pack));
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kNone);

  ASSERT_TRUE(store_->Repack({.durable = newest_}));
  EXPECT_FALSE(GitHas(gone));
}

TEST_P(DropPlanTest, ARepackDoesNotReadAllNamesOfASharedPackWithDroppedObjects) {
  const git::SmallPush gone = DropFromOnePack();
  ASSERT_TRUE(env::MakeHardLink(PathOfOnly(".pack"), directory_.path() + "/shared"));
  ASSERT_TRUE(store_->Flush());
  store_.reset();
  ReadCountingFiles files(files_);
  const auto store =
      ObjectStore::Open(root(), GetParam(), files, children_, random_, options_).value();
  ASSERT_TRUE(store->Repack({.durable = newest_}));

  EXPECT_TRUE(store->IsDropped(gone.commit));
  EXPECT_LT(files.index_bytes, 500 * git::RawSize(GetParam()));
}

TEST_P(DropPlanTest, ALargePackMayNotBuildOnWhatIsGoneEither) {
  const git::ObjectId kept = Push("kept");
  const git::ObjectId gone = Push("gone");
  DropAllBut({kept});
  git::PackBuilder builder(GetParam());
  std::vector<git::TreeItem> items;
  items.reserve(200);
  for (int i = 0; i < 200; ++i) {
    items.push_back({"100644", std::to_string(i + 1000), builder.Blob(std::to_string(i))});
  }
  const git::ObjectId tree = builder.Tree(items);
  builder.Commit({.tree = tree, .parents = {gone}});
  EXPECT_NE(Refusal(builder.Finish()).find("did not receive expected object " + gone.ToHex()),
            std::string::npos);
}

TEST_P(DropPlanTest, AThinPackMayNotBuildOnWhatWentSinceItsCheck) {
  const git::ObjectId kept = Push("kept");
  Push("the base of a delta");
  git::PackBuilder thin(GetParam());
  thin.ReferenceDelta(git::ObjectType::kBlob, "the base of a delta",
                      "the base of a delta, changed");
  ASSERT_TRUE(Receive(thin.Finish()));
  EXPECT_TRUE(receiver_->CheckAgain());

  DropAllBut({kept});

  EXPECT_FALSE(receiver_->CheckAgain());
}

TEST_P(DropPlanTest, APushThatNeedsAnObjectOfThePlanEndsIt) {
  const git::ObjectId kept = Push("kept");
  const git::ObjectId gone = Push("gone");
  for (const bool before_the_end : {true, false}) {
    const std::unique_ptr<DropPlan> plan = Plan({.tips = {kept}});
    EXPECT_TRUE(plan->StillHolds().value());
    Push("harmless" + std::to_string(before_the_end), {kept});
    EXPECT_TRUE(plan->StillHolds().value());
    if (before_the_end) {
      Push("builds on it", {gone});
    } else {
      Push("gone");  // The same objects once more.
    }
    EXPECT_FALSE(plan->StillHolds().value());
  }
}

TEST_P(DropPlanTest, ALargePackThatNeedsAnObjectOfThePlanEndsIt) {
  const git::ObjectId kept = Push("kept");
  Push("gone");
  const std::unique_ptr<DropPlan> plan = Plan({.tips = {kept}});
  git::PackBuilder builder(GetParam());
  std::vector<git::TreeItem> items = {{"100644", "0", builder.Blob("gone")}};
  for (int i = 0; i < 200; ++i) {
    items.push_back({"100644", std::to_string(i + 1000), builder.Blob(std::to_string(i))});
  }
  builder.Commit({.tree = builder.Tree(items), .parents = {}});
  Install(builder.Finish());
  EXPECT_FALSE(plan->StillHolds().value());
}

TEST_P(DropPlanTest, WhatIsPushedAgainIsThereAgain) {
  const git::ObjectId kept = Push("kept");
  const git::ObjectId back = Push("back");
  DropAllBut({kept});
  EXPECT_FALSE(Has(back));
  Push("back");
  EXPECT_TRUE(Has(back));
  Reopen();
  EXPECT_TRUE(Has(back));
  Repack({kept, back}, newest_);
  EXPECT_TRUE(Has(back));
  ExpectSound({kept, back});
}

TEST_P(DropPlanTest, AStartKnowsWhatWasDropped) {
  const git::ObjectId kept = Push("kept");
  const git::ObjectId gone = Push("gone");
  DropAllBut({kept});
  Reopen();
  EXPECT_FALSE(Has(gone));
  EXPECT_TRUE(store_->IsDropped(gone));
}

// Otherwise what only the lost object leads to would look unneeded.
TEST_P(DropPlanTest, NothingGoesWhileSomethingCannotBeRead) {
  const git::ObjectId old = Push("old");
  Repack({old}, newest_);
  const git::ObjectId tip = Push("tip", {old});
  EXPECT_EQ(Count(*Plan({.references = {tip}})), 0U);
  const git::ObjectId lost = git::MakeSmallPush(GetParam(), "never came").commit;
  EXPECT_EQ(RefusalOf({.references = {lost}}), Code::kCorruption);

  const std::string packs = store_->objects_directory() + "/pack/";
  const std::vector<std::string> names = files_.List(packs).value();
  for (const std::string& name : names) {
    if (name.ends_with(".idx")) {
      ASSERT_TRUE(files_.WriteFile(packs + name, "torn"));
      break;
    }
  }
  EXPECT_EQ(RefusalOf({.tips = {old}}), Code::kCorruption);
}

// Whatever leads to a named object goes with it, and nothing else.
TEST_P(DropPlanTest, NamedObjectsGoWithWhatNeedsThem) {
  const git::ObjectId kept = Push("kept");
  git::PackBuilder builder(GetParam());
  const git::ObjectId secret = builder.Blob("password");
  const git::ObjectId tree = builder.Tree({{"100644", "secret", secret}});
  const git::ObjectId commit = builder.Commit({.tree = tree, .parents = {kept}});
  Install(builder.Finish());
  const git::ObjectId later = Push("later", {commit});
  const git::ObjectId other = Push("other");

  const auto reached = Plan({.tips = {kept, later}, .named = {secret}});
  EXPECT_EQ(reached->still_reached(), std::vector<git::ObjectId>{secret});
  EXPECT_EQ(Count(*reached), 0U);
  const auto plan = Plan({.tips = {kept}, .named = {secret}});
  EXPECT_TRUE(plan->still_reached().empty());
  EXPECT_EQ(Count(*plan), 4U) << "blob, tree, and two commits";
  EXPECT_TRUE(plan->Contains(secret) && plan->Contains(tree) && plan->Contains(later));
  EXPECT_FALSE(plan->Contains(other));
}

INSTANTIATE_TEST_SUITE_P(Formats, DropPlanTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
