// A store that is copied to another node, which has an older state of it.
#include "objects/store_copy.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "env/posix/hard_link.h"
#include "objects/derived_indexes.h"
#include "objects/index_copy.h"
#include "objects/store_source.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

// Loses the connection at one call, and counts bytes.
class Link final : public ObjectSource {
 public:
  // It answers so many `ranges` of a comparison.
  explicit Link(ObjectSource& source, std::size_t ranges = 256)
      : source_(source), ranges_(ranges) {}

  void BreakAt(int call) { left_ = call; }
  std::uint64_t bytes() const { return bytes_; }
  int comparisons() const { return comparisons_; }

  const std::vector<StoredFile>& files() const override { return source_.files(); }
  Result<std::vector<Comparison>> Compare(std::uint8_t first,
                                          std::span<const GroupedNames> others) override {
    QUORATE_TRY(Count());
    ++comparisons_;
    auto answers =
        QUORATE_TRY(source_.Compare(first, others.first(std::min(others.size(), ranges_))));
    for (std::size_t i = 0; i < answers.size(); ++i) {
      bytes_ += others[i].digests.size() + answers[i].names.size();
    }
    return answers;
  }
  Result<std::vector<StoredFile>> Pack(std::string_view names) override {
    QUORATE_TRY(Count());
    bytes_ += names.size();
    return source_.Pack(names);
  }
  Result<std::string> Read(const std::string& name, std::uint64_t offset) override {
    QUORATE_TRY(Count());
    std::string piece = QUORATE_TRY(source_.Read(name, offset));
    bytes_ += piece.size();
    return piece;
  }

 private:
  Status Count() {
    return left_ != 0 && --left_ == 0 ? Error(Code::kUnavailable, "cut off") : Ok();
  }

  ObjectSource& source_;
  const std::size_t ranges_;
  int comparisons_ = 0;
  int left_ = 0;  // Calls until it breaks; 0: it does not.
  std::uint64_t bytes_ = 0;
};

class StoreCopyTest : public ObjectStoreFixture {
 protected:
  std::string OldRoot() const { return directory_.path() + "/2"; }
  std::string NewRoot() const { return directory_.path() + "/3"; }

  std::unique_ptr<ObjectStore> OpenStore(const std::string& root) {
    return ObjectStore::Open(root, GetParam(), files_, children_, random_, options_).value();
  }
  std::unique_ptr<StoreSource> Source(ObjectStore& store) {
    return StoreSource::Open(store, {.files = files_, .children = children_, .random = random_}, {})
        .value();
  }
  StoreCopy Copy(ObjectStore* old) {
    return StoreCopy({.to = NewRoot() + "/objects", .format = GetParam(), .old = old}, files_,
                     random_);
  }
  // Another node has the store as it is now.
  std::unique_ptr<ObjectStore> CopyToOld() {
    StoreCopy copy({.to = OldRoot() + "/objects", .format = GetParam()}, files_, random_);
    const Status copied = copy.Run(*Source(*store_));
    EXPECT_TRUE(copied) << copied.error().ToString();
    return OpenStore(OldRoot());
  }
  std::string NamesIn(ObjectStore& store) {
    EXPECT_TRUE(store.PrepareForGit());
    std::vector<std::string> indexes;
    const std::vector<StoredFile> files = store.ListFiles().value();
    for (const StoredFile& file : files) {
      if (file.name.ends_with(".idx")) {
        indexes.push_back(store.objects_directory() + "/" + file.name);
      }
    }
    return ObjectNames(files_, GetParam(), std::move(indexes)).ReadAll().value();
  }
  void Join(ObjectStore& store, bool everything) {
    const auto report = store.Repack({.durable = newest_, .everything = everything});
    EXPECT_TRUE(report) << report.error().ToString();
  }
  // Whether the new store has what the source has, and git can read all of it.
  void ExpectComplete() {
    const std::unique_ptr<ObjectStore> copy = OpenStore(NewRoot());
    EXPECT_TRUE(NamesIn(*copy) == NamesIn(*store_));
    git::GitRepo repo(GetParam());
    const git::GitOutcome outcome =
        repo.RunOver(copy->objects_directory(), {"fsck", "--strict", "--full", "--no-progress"});
    EXPECT_EQ(outcome.status, 0) << outcome.err << outcome.out;
  }
  // Pushes a commit and renews the indexes.
  git::ObjectId PushIndexed(const std::string& text) {
    if (std::exchange(options_.indexed_objects_min, 1) != 1) {
      Reopen();
    }
    const git::SmallPush push = Small(text);
    Install(push.pack);
    EXPECT_TRUE(store_->Repack({.durable = newest_, .tips = {push.commit}, .everything = true}));
    return push.commit;
  }
  // With the store in OldRoot() as a relative. Returns the bytes that were sent.
  std::uint64_t CopyBesideRelative() {
    StoreCopy copy(
        {.to = NewRoot() + "/objects", .format = GetParam(), .relatives = {OldRoot() + "/objects"}},
        files_, random_);
    const Status copied = copy.Run(*Source(*store_));
    EXPECT_TRUE(copied) << copied.error().ToString();
    ExpectComplete();
    return copy.bytes_copied();
  }
  std::vector<std::string> IndexesIn(const std::string& root) {
    return ListDerivedIndexes(files_, root + "/objects").value();
  }
};

TEST_P(StoreCopyTest, TheIndexesComeWithThePacks) {
  const git::ObjectId commit = PushIndexed("one");
  ASSERT_TRUE(Copy(nullptr).Run(*Source(*store_)));

  ExpectComplete();
  EXPECT_EQ(IndexesIn(NewRoot()).size(), IndexesIn(root()).size());
  EXPECT_EQ(OpenStore(NewRoot())->NeedsRepack().value(), RepackNeed::kNone);
  git::GitRepo repo(GetParam());
  EXPECT_EQ(
      repo.RunOver(NewRoot() + "/objects", {"rev-list", "--test-bitmap", commit.ToHex()}).status,
      0);
}

TEST_P(StoreCopyTest, ARelativeProvidesItsEqualFiles) {
  Install(Large(4, 100'000));
  PushIndexed("one");
  CopyToOld();
  Install(Small("own").pack);

  EXPECT_LT(CopyBesideRelative(), 20'000U);
  ASSERT_FALSE(IndexesIn(NewRoot()).empty());
  EXPECT_TRUE(std::ranges::all_of(IndexesIn(NewRoot()), env::HasOtherNames));
}

TEST_P(StoreCopyTest, ARelativeProvidesTheSameObjectsInOtherPacks) {
  Install(Large(4, 100'000));
  CopyToOld();
  Install(Small("own").pack);
  Join(*store_, /*everything=*/true);

  EXPECT_LT(CopyBesideRelative(), 20'000U);
}

TEST_P(StoreCopyTest, NoPackOfARelativeBringsAnObjectThatTheSourceLacks) {
  Install(Large(4, 100'000));
  const git::SmallPush secret = Small("secret");
  Install(secret.pack);
  Join(*store_, /*everything=*/true);
  CopyToOld();
  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, secret.commit.raw()));
  Join(*store_, /*everything=*/true);

  EXPECT_GT(CopyBesideRelative(), 400'000U);
}

TEST_P(StoreCopyTest, ADamagedPackOfARelativeIsNotLinked) {
  Install(Large(4, 100'000));
  const std::vector<StoredFile> stored = CopyToOld()->ListFiles().value();
  for (const StoredFile& file : stored) {
    if (const std::string path = OldRoot() + "/objects/" + file.name; path.ends_with(".pack")) {
      std::string rotten = files_.ReadFile(path).value();
      rotten[rotten.size() / 2] ^= 1;
      ASSERT_TRUE(files_.WriteFile(path, rotten));
    }
  }

  EXPECT_GT(CopyBesideRelative(), 400'000U);
}

TEST_P(StoreCopyTest, AnOlderStoreProvidesThePacksThatPruningHasNotTouched) {
  Install(Large(4, 100'000));
  const git::SmallPush pruned = Small("pruned");
  Install(pruned.pack);
  const std::unique_ptr<ObjectStore> old = CopyToOld();
  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, pruned.commit.raw()));
  Join(*store_, /*everything=*/true);

  StoreCopy copy = Copy(old.get());
  ASSERT_TRUE(copy.Run(*Source(*store_)));

  ExpectComplete();
  EXPECT_FALSE(copy.extends_old());
  EXPECT_LT(copy.bytes_copied(), 20'000U);
}

TEST_P(StoreCopyTest, AnOlderStoreKeepsItsIndexes) {
  Install(Large(200, 100));
  PushIndexed("one");
  const std::unique_ptr<ObjectStore> old = CopyToOld();
  PushIndexed("two");
  StoreCopy copy = Copy(old.get());
  ASSERT_TRUE(copy.Run(*Source(*store_)));

  ExpectComplete();
  EXPECT_TRUE(copy.extends_old());
  EXPECT_FALSE(IndexesIn(NewRoot()).empty());
}

TEST_P(StoreCopyTest, ACopyDoesWithoutIndexesIfOneIsDamaged) {
  PushIndexed("one");
  const auto source = Source(*store_);
  ASSERT_GE(IndexesIn(root()).size(), 3U);
  for (const std::string& path : IndexesIn(root())) {
    const std::string intact = files_.ReadFile(path).value();
    std::string rotten = intact;
    rotten[rotten.size() / 2] ^= 1;
    ASSERT_TRUE(files_.WriteFile(path, rotten));
    ASSERT_TRUE(Copy(nullptr).Run(*source));
    EXPECT_TRUE(IndexesIn(NewRoot()).empty()) << path;
    ASSERT_TRUE(files_.WriteFile(path, intact));
  }
}

TEST_P(StoreCopyTest, ACopyTakesNoIndexesOfOtherPacks) {
  PushIndexed("one");
  const auto source = Source(*store_);
  PushIndexed("two");
  ASSERT_TRUE(Copy(nullptr).Run(*source));
  EXPECT_TRUE(IndexesIn(NewRoot()).empty());

  const auto read = [&](const std::string& name, std::uint64_t at) {
    return source->Read(name, at);
  };
  ASSERT_TRUE(CopyIndexes({.offer = OfferIndexes(*store_, files_),
                           .read = read,
                           .to = NewRoot() + "/objects",
                           .format = GetParam()},
                          files_));
  EXPECT_TRUE(IndexesIn(NewRoot()).empty());
}

TEST_P(StoreCopyTest, NoIndexesAreOfferedDuringARemoval) {
  const git::ObjectId commit = PushIndexed("one");
  ASSERT_TRUE(store_->Drop(newest_.Next(), commit.raw()));
  EXPECT_EQ(OfferIndexes(*store_, files_), "");
}

TEST_P(StoreCopyTest, AnOlderStoreGetsOnlyWhatItLacks) {
  Install(Large(200, 20'000));
  const std::unique_ptr<ObjectStore> old = CopyToOld();
  std::vector<git::ObjectId> tips;
  for (int i = 0; i < 20; ++i) {
    const git::SmallPush push = Small("text " + std::to_string(i), tips);
    Install(push.pack);
    tips = {push.commit};
  }
  Join(*store_, /*everything=*/true);  // No file is like one of the other store.

  const auto source = Source(*store_);
  Link link(*source);
  StoreCopy copy = Copy(old.get());
  const Status copied = copy.Run(link);
  ASSERT_TRUE(copied) << copied.error().ToString();
  ExpectComplete();
  EXPECT_LT(link.bytes(), 50'000U);  // Of four million.
  EXPECT_EQ(link.comparisons(), 1);
}

TEST_P(StoreCopyTest, NoDamagedFileIsTaken) {
  Install(Large(200, 20'000));
  const auto source = Source(*store_);
  ASSERT_EQ(source->files().size(), 2U);
  for (const StoredFile& file : source->files()) {
    const std::string path = store_->objects_directory() + "/" + file.name;
    const std::string intact = files_.ReadFile(path).value();
    for (const std::size_t at : {std::size_t{0}, intact.size() / 2, intact.size() - 1}) {
      std::string rotten = intact;
      rotten[at] = static_cast<char>(rotten[at] ^ 1);
      ASSERT_TRUE(files_.WriteFile(path, rotten));
      EXPECT_EQ(Copy(nullptr).Run(*source).error().code(), Code::kCorruption) << file.name << at;
    }
    ASSERT_TRUE(files_.WriteFile(path, intact));
  }
  ASSERT_TRUE(Copy(nullptr).Run(*source));
  ExpectComplete();
}

TEST_P(StoreCopyTest, ABrokenConnectionCostsOnePiece) {
  Install(Large(200, 20'000));
  Install(Small("another").pack);
  const auto source = Source(*store_);
  Link link(*source);
  StoreCopy copy = Copy(nullptr);
  link.BreakAt(6);  // After the first files.
  ASSERT_FALSE(copy.Run(link));
  const Status copied = copy.Run(link);
  ASSERT_TRUE(copied) << copied.error().ToString();
  ExpectComplete();
}

// An object that only this node has would let it take pushes that the others cannot complete.
TEST_P(StoreCopyTest, AnObjectThatTheSourceLacksIsNotKept) {
  Install(Large(200, 2'000));
  const std::unique_ptr<ObjectStore> old = CopyToOld();
  const git::SmallPush strange = Small("only here");
  const auto receiver = old->NewReceiver();
  ASSERT_TRUE(receiver->Write(strange.pack));
  auto pack = receiver->Finish();
  ASSERT_TRUE(pack) << pack.error().ToString();
  const PackRecord record = (*pack)->record();
  ASSERT_TRUE(old->Install(Lsn{9}, record, *std::move(pack)));

  StoreCopy copy = Copy(old.get());
  const Status copied = copy.Run(*Source(*store_));
  ASSERT_TRUE(copied) << copied.error().ToString();
  ExpectComplete();
}

// Random pushes, also to branches that are deleted later or that no reference ever had, while both
// nodes repack at times of their own. At any moment the connection may break.
TEST_P(StoreCopyTest, RandomStoriesEndComplete) {
  const int stories = 4;
  for (int story = 0; story < stories; ++story) {
    SCOPED_TRACE("story " + std::to_string(story));
    Prng prng(static_cast<std::uint64_t>(story) + 1);
    const auto below = [&prng](std::uint64_t end) { return prng.Next() % end; };
    std::vector<git::ObjectId> tips;
    const auto push = [&](int count) {
      for (int i = 0; i < count; ++i) {
        std::vector<git::ObjectId> parents;
        if (!tips.empty() && below(4) != 0) {
          parents = {tips[below(tips.size())]};
        }
        const git::SmallPush next = Small(std::to_string(prng.Next()), parents);
        Install(next.pack);
        tips.push_back(next.commit);
        if (below(10) == 0) {
          ASSERT_TRUE(store_->Flush());
        }
      }
    };
    push(static_cast<int>(below(150)));
    std::unique_ptr<ObjectStore> old = CopyToOld();
    if (below(2) == 0) {
      Join(*old, below(2) == 0);
    }
    push(static_cast<int>(below(30)));
    if (below(2) == 0) {
      Join(*store_, below(2) == 0);
    }

    const auto source = Source(*store_);
    Link link(*source, story % 2 == 0 ? 1 : 3);
    StoreCopy copy = Copy(old.get());
    if (below(2) == 0) {
      link.BreakAt(static_cast<int>(below(300)) + 1);
    }
    if (!copy.Run(link)) {
      const Status copied = copy.Run(link);
      ASSERT_TRUE(copied) << copied.error().ToString();
    }
    old.reset();
    ASSERT_TRUE(files_.RemoveAll(OldRoot()));
    ExpectComplete();
    ASSERT_TRUE(files_.RemoveAll(NewRoot()));
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, StoreCopyTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
