// Tests of the repack without a process, through ObjectStore::Repack(). Git judges each result.
#include "objects/internal/repack/copying_repack.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "objects/internal/repack/repack_order.h"
#include "objects/query_source.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class CountingLauncher final : public env::ChildLauncher {
 public:
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    ++launched;
    return real_.Launch(options);
  }
  int launched = 0;

 private:
  env::PosixChildLauncher real_;
};

class CopyingRepackTest : public ObjectStoreFixture {
 protected:
  static constexpr std::size_t kFileBytes = 20'000;

  CopyingRepackTest() {
    options_.indexed_objects_min = 100'000;
    owner_.on_damage = [this](const Error&) { ++reports_; };
    std::ranges::generate(text_, [this] { return static_cast<char>(prng_.Next()); });
    Open();
  }
  // The store uses the launcher.
  void TearDown() override {
    receiver_.reset();
    store_.reset();
  }
  void Open() {
    store_.reset();
    store_ =
        ObjectStore::Open(root(), GetParam(), files_, launcher_, random_, options_, owner_).value();
  }

  // Commits `text` as the only file. A thin push has a delta on the former version.
  git::ObjectId Push(const std::string& text, bool is_thin) {
    git::PackBuilder pack(GetParam());
    const git::ObjectId blob = is_thin && !tips_.empty()
                                   ? pack.ReferenceDelta(git::ObjectType::kBlob, text_, text)
                                   : pack.Blob(text);
    trees_.push_back(pack.Tree({{"100644", "a", blob}}));
    tips_ = {pack.Commit({.tree = trees_.back(), .parents = tips_})};
    Install(pack.Finish());
    text_ = text;
    blobs_.push_back(blob);
    return blob;
  }
  // Later repacks leave that pack alone.
  git::ObjectId PushIntoOldPack(const std::string& text, bool is_thin = false) {
    const git::ObjectId blob = Push(text, is_thin);
    Install(Large(50, 20'000));
    EXPECT_TRUE(store_->Repack({.durable = newest_, .everything = true}));
    return blob;
  }
  Result<RepackReport> RepackPacks() { return store_->Repack({.durable = newest_, .tips = tips_}); }
  std::size_t LongestChain() {
    std::size_t longest = 0;
    for (const git::ObjectId& blob : blobs_) {
      longest = std::max<std::size_t>(
          longest, store_->NewQuerySource()->FindHead(blob).value().value().deltas);
    }
    return longest;
  }
  std::vector<std::string> PackPaths() const {
    std::vector<std::string> paths;
    for (const std::string& name : Files()) {
      if (name.ends_with(".pack")) {
        paths.push_back(root() + "/" + name);
      }
    }
    return paths;
  }

  CountingLauncher launcher_;
  Prng prng_{5};
  std::string text_ = std::string(kFileBytes, ' ');
  std::vector<git::ObjectId> tips_;
  std::vector<git::ObjectId> trees_;
  std::vector<git::ObjectId> blobs_;
  int reports_ = 0;
};

TEST_P(CopyingRepackTest, VersionsBecomeShortChainsWithoutAProcessWhateverTheClientSends) {
  for (const std::uint32_t unpacked_max : {100U, 1U}) {
    options_.unpack_objects_max = unpacked_max;  // With 1, each push stays a pack.
    Open();
    for (int i = 0; i < 120; ++i) {
      Push(text_ + "more", /*is_thin=*/i % 40 < 20);
      ASSERT_TRUE(i % 3 != 2 || RepackPacks());
    }
  }

  EXPECT_EQ(launcher_.launched, 0);
  EXPECT_LE(LongestChain(), internal::kRepackDepthMax);
  EXPECT_LT(store_->Measure().value().bytes, 12 * kFileBytes);
  ExpectSound(tips_);
}

TEST_P(CopyingRepackTest, DeltasOfTwoPacksOnEachOtherFormNoCycle) {
  options_.unpack_objects_max = 1;
  Open();
  const std::string first = text_;
  for (const std::string& text : {first, first + "a", first + "ab", first, first + "ab"}) {
    Push(text, /*is_thin=*/true);
  }

  EXPECT_EQ(RepackPacks().value().packs_repacked, 5U);
  EXPECT_LT(store_->Measure().value().bytes, kFileBytes * 3 / 2);
  ExpectSound(tips_);
}

TEST_P(CopyingRepackTest, AFlippedBitIsReportedAndNeverCopied) {
  for (int i = 0; i < 3; ++i) {
    Push(text_.substr(0, 300) + std::to_string(i), /*is_thin=*/false);
    ASSERT_TRUE(store_->Flush());
  }
  const std::vector<std::string> before = PackPaths();
  const std::string intact = files_.ReadFile(before[1]).value();
  for (std::size_t at = 0; at < intact.size(); at += at < 20 ? 1 : 7) {
    std::string damaged = intact;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
    ASSERT_TRUE(files_.WriteFile(before[1], damaged));
    Open();

    ASSERT_FALSE(RepackPacks()) << at;
    EXPECT_GT(std::exchange(reports_, 0), 0) << at;
    ASSERT_EQ(PackPaths(), before) << at;
  }
}

TEST_P(CopyingRepackTest, DamageInAnotherPackIsReportedAndCostsOnlyTheDelta) {
  const git::ObjectId first = PushIntoOldPack(text_);
  Push(text_ + "more", /*is_thin=*/false);
  const std::string path = PackPaths().front();
  std::string bytes = files_.ReadFile(path).value();
  const std::string tree(store_->NewQuerySource()->FindForm(trees_.front()).value().value().entry);
  bytes[bytes.find(tree) + tree.size() - 1] ^= 1;
  ASSERT_TRUE(store_->Flush() && files_.WriteFile(path, bytes));
  Open();

  EXPECT_EQ(store_->Repack({.durable = newest_}).value().objects, 3U);
  EXPECT_GT(reports_, 0);
  EXPECT_TRUE(Has(first));
}

TEST_P(CopyingRepackTest, NoBaseIsCopiedThatIsLargerThanWhatItSaves) {
  PushIntoOldPack(text_);
  const std::uint64_t before = store_->Measure().value().bytes;
  Push(text_.substr(0, 500), /*is_thin=*/false);

  ASSERT_TRUE(RepackPacks());
  EXPECT_LT(store_->Measure().value().bytes, before + kFileBytes / 4);
}

TEST_P(CopyingRepackTest, AVersionThatIsTooLargeToUnpackIsNoBase) {
  constexpr std::size_t kMiB = 1 << 20;
  Push(text_ + std::string(15 * kMiB, 'a'), /*is_thin=*/false);
  PushIntoOldPack(text_ + std::string(2 * kMiB, 'b'), /*is_thin=*/true);
  Push(text_.substr(0, 14 * kMiB), /*is_thin=*/false);
  Push("other", /*is_thin=*/false);

  EXPECT_GT(RepackPacks().value().packs_repacked, 0U);
  ExpectSound(tips_);
}

// As in a push of many commits from a packed clone, the older version is a delta on the newer one.
TEST_P(CopyingRepackTest, TheLastVersionOfAPushBecomesADeltaOnTheFirstOfTheNext) {
  options_.unpack_objects_max = 1;
  Open();
  Push(text_, /*is_thin=*/false);
  git::PackBuilder pack(GetParam());
  const git::ObjectId third = pack.Blob(text_ + "ab");
  const git::ObjectId second =
      pack.ReferenceDelta(git::ObjectType::kBlob, text_ + "ab", text_ + "a");
  for (const git::ObjectId& blob : {second, third}) {
    tips_ = {pack.Commit({.tree = pack.Tree({{"100644", "a", blob}}), .parents = tips_})};
  }
  Install(pack.Finish());

  EXPECT_EQ(RepackPacks().value().packs_repacked, 2U);
  EXPECT_LT(store_->Measure().value().bytes, kFileBytes * 3 / 2);
  ExpectSound(tips_);
}

TEST_P(CopyingRepackTest, ARemovedVersionDoesNotReturnAsABase) {
  const git::ObjectId secret = PushIntoOldPack(text_ + "secret");
  const Lsn before_drop = newest_;
  const git::ObjectId kept = Push(text_.substr(0, kFileBytes), /*is_thin=*/false);
  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, secret.raw()));

  // The erasure waits for the log, but packs are merged meanwhile.
  EXPECT_EQ(store_->Repack({.durable = before_drop}).value().objects, 3U);
  EXPECT_EQ(store_->NewQuerySource()->FindHead(kept).value().value().deltas, 0U);
  ASSERT_TRUE(store_->Repack({.durable = newest_}));
  EXPECT_FALSE(store_->has_dropped());
  EXPECT_TRUE(Has(kept));
}

TEST_P(CopyingRepackTest, AVersionOutlastsTheRemovalOfItsBase) {
  const git::ObjectId secret = PushIntoOldPack(text_ + "secret");
  const git::ObjectId kept = Push(text_.substr(0, kFileBytes), /*is_thin=*/false);
  ASSERT_TRUE(RepackPacks());
  ASSERT_EQ(store_->NewQuerySource()->FindHead(kept).value().value().deltas, 1U);
  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, secret.raw()) && store_->Repack({.durable = newest_}));

  EXPECT_FALSE(store_->has_dropped());
  EXPECT_NE(git::GitRepo(GetParam())
                .RunOver(store_->objects_directory(), {"cat-file", "-e", secret.ToHex()})
                .status,
            0);
  EXPECT_EQ(git::GitRepo(GetParam())
                .RunOver(store_->objects_directory(), {"cat-file", "blob", kept.ToHex()})
                .out,
            text_);
}

TEST_P(CopyingRepackTest, ALoneSmallPushIsArchivedWithoutAProcessAndNeedsNoRepack) {
  PushIntoOldPack(text_);
  const std::vector<git::ObjectId> archived = tips_;
  launcher_.launched = 0;
  std::string pack;
  for (int i = 0; i < 2; ++i) {
    Push(text_ + "more", /*is_thin=*/true);
    ASSERT_TRUE(store_->Flush());
  }

  ASSERT_TRUE(store_->WritePack(tips_, archived, [&pack](std::string_view bytes) {
    pack += bytes;
    return Ok();
  }));
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kLater);
  EXPECT_EQ(launcher_.launched, 0);
  EXPECT_LT(pack.size(), kFileBytes / 10);
  EXPECT_EQ(git::ParsePackHeader(pack).value().objects, 6U);
  EXPECT_EQ(Refusal(pack), "none");
}

TEST_P(CopyingRepackTest, ClonesDecideWhenTheIndexIsRenewed) {
  options_.indexed_objects_min = 1;
  Open();
  Install(Large(1000, 200));
  ASSERT_TRUE(RepackPacks());
  const std::uint64_t indexed = store_->Measure().value().indexed;
  Install(Large(200, 300));
  const auto indexed_after_run = [this] {
    EXPECT_TRUE(store_->Repack({.durable = newest_, .is_thrifty = true}));
    return store_->Measure().value().indexed;
  };

  EXPECT_EQ(indexed_after_run(), indexed);
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kLater);
  for (int i = 0; i < 4; ++i) {
    static_cast<void>(store_->NewFetchSource()->FindIndex());
  }
  EXPECT_EQ(store_->NeedsRepack().value(), RepackNeed::kWhenIdle);
  EXPECT_GT(indexed_after_run(), indexed);
}

INSTANTIATE_TEST_SUITE_P(Formats, CopyingRepackTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
