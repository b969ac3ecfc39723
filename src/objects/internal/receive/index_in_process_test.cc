#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "base/testing/seeds.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_indexing.h"
#include "git/pack/zlib.h"
#include "objects/object_cache.h"
#include "objects/quarantine_reader.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class IndexInProcessTest : public ObjectStoreFixture, private env::ChildLauncher {
 protected:
  IndexInProcessTest() {
    options_.cache = std::make_shared<ObjectCache>(1 << 20);
    store_ = OpenCounted(root());
    first_record_ = Install(first_.pack);
  }

  std::unique_ptr<ObjectStore> OpenCounted(const std::string& path) {
    return ObjectStore::Open(path, GetParam(), files_, *this, random_, options_).value();
  }
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    ++processes_;
    return children_.Launch(options);
  }

  // A thin pack of 40 commits on first_, which end at tip_.
  git::PackBuilder Branch() {
    git::PackBuilder builder(GetParam());
    tip_ = first_.commit;
    git::ObjectId blob = first_.blob;
    for (int i = 0; i < 40; ++i) {
      const std::string next = text_ + std::to_string(i);
      blob = i % 5 == 0 ? builder.ReferenceDelta(git::ObjectType::kBlob, text_, next)
                        : builder.OffsetDelta(blob, next);
      tip_ = builder.Commit({.tree = builder.Tree({{"100644", "f", blob}}), .parents = {tip_}});
    }
    return builder;
  }
  bool NeedsGit(std::string_view pack) {
    const int before = processes_;
    EXPECT_EQ(Refusal(pack), "none");
    return processes_ > before;
  }
  void ExpectIndexOfGit(const std::string& store, const PackRecord& record) {
    const std::string base = store + "/objects/pack/pack-" + record.digest.ToHex();
    const std::string index = directory_.path() + "/" + std::to_string(random_.Next()) + ".idx";
    git::GitRepo(GetParam()).Output({"index-pack", "-o", index, base + ".pack"});
    EXPECT_EQ(files_.ReadRange(base + ".idx", 0, 1 << 20).value(),
              files_.ReadRange(index, 0, 1 << 20).value());
  }

  const std::string text_ = std::string(100, 't');
  const git::SmallPush first_ = Small(text_);
  PackRecord first_record_;
  git::ObjectId tip_;
  int processes_ = 0;
};

TEST_P(IndexInProcessTest, ABranchIsValidatedWithoutAProcess) {
  const auto pack = Receive(Branch().Finish()).value();
  EXPECT_TRUE(receiver_->IsAncestor(first_.commit, tip_).value());
  EXPECT_FALSE(receiver_->IsAncestor(tip_, first_.commit).value());
  std::set<git::ObjectId> listed;
  EXPECT_TRUE(receiver_->ForEachObject(
      [&](const git::ObjectId& id, git::ObjectType type, std::uint64_t size) {
        const git::Object object = receiver_->Find(id).value().value();
        EXPECT_TRUE(object.type == type && object.content.size() == size);
        listed.insert(id);
        return Ok();
      }));
  EXPECT_EQ(listed.size(), 121U);
  const auto directory = [&] { return receiver_->DirectoryForGit(pack->record()); };
  const auto reader = QuarantineReader::Open(*store_, files_, pack->record(), directory).value();
  EXPECT_TRUE(reader->NewSource(false)->FindHead(tip_).value());
  EXPECT_EQ(
      git::GitRepo(GetParam()).RunOver(directory().value(), {"cat-file", "-t", tip_.ToHex()}).out,
      "commit\n");
  EXPECT_FALSE(Has(tip_));
  EXPECT_EQ(processes_, 0);
}

TEST_P(IndexInProcessTest, LeaderAndFollowerWriteTheIndexOfGit) {
  const PackRecord middle = Install(Branch().Finish());
  const PackRecord large = Install(Large(3, 1'000'000));
  const auto follower = OpenCounted(directory_.path() + "/2");
  ASSERT_TRUE(follower->Install(Lsn{1}, first_record_, nullptr));
  ASSERT_TRUE(follower->Install(Lsn{2}, middle, nullptr));

  EXPECT_EQ(processes_, 0);
  EXPECT_TRUE(large.inline_bytes.empty());
  ExpectIndexOfGit(root(), middle);
  ExpectIndexOfGit(root(), large);
  ExpectIndexOfGit(directory_.path() + "/2", middle);
  ExpectSound({tip_});
}

TEST_P(IndexInProcessTest, GitGetsWhatDoesNotFit) {
  EXPECT_FALSE(NeedsGit(Large(998, 1)));
  EXPECT_TRUE(NeedsGit(Large(999, 1)));
  EXPECT_TRUE(NeedsGit(Large(1, 4 << 20)));
  git::PackBuilder inflating = Branch();
  inflating.Blob(std::string(16 << 20, 'x'));
  EXPECT_TRUE(NeedsGit(inflating.Finish()));

  options_.cache->indexings += options_.cache->indexings_max;
  EXPECT_TRUE(NeedsGit(Branch().Finish()));
  --options_.cache->indexings;
  EXPECT_FALSE(NeedsGit(Branch().Finish()));
}

TEST_P(IndexInProcessTest, GitChecksAVeryLargeTree) {
  std::string entries;
  for (const std::size_t mebibytes : {3U, 5U}) {
    while (entries.size() < mebibytes << 20) {
      const std::string name = std::to_string(10'000'000 + entries.size()) + text_;
      entries += git::TreeContent({{"100644", name, first_.blob}});
    }
    git::PackBuilder builder = Branch();
    builder.Add(git::ObjectType::kTree, entries);
    EXPECT_EQ(NeedsGit(builder.Finish()), mebibytes == 5);
  }
}

TEST_P(IndexInProcessTest, TheBasesTogetherMustFit) {
  git::PackBuilder builder = Branch();
  for (const char letter : {'a', 'b'}) {
    const std::string base(9 << 20, letter);
    Install(Small(base).pack);
    builder.ReferenceDelta(git::ObjectType::kBlob, base, base.substr(0, 50));
    EXPECT_EQ(NeedsGit(builder.Finish()), letter == 'b');
  }
}

TEST_P(IndexInProcessTest, NoObjectIsStoredTwice) {
  git::PackBuilder twice = Branch();
  twice.Blob(text_ + "0");
  EXPECT_EQ(Install(twice.Finish()).objects, 121U);

  git::PackBuilder circle = Branch();  // It yields its own base.
  circle.ReferenceDelta(git::ObjectType::kBlob, text_ + "0", text_);
  processes_ = 0;
  Refusal(circle.Finish());
  EXPECT_GT(processes_, 0);
}

TEST_P(IndexInProcessTest, GitChecksEachSettingsFileOnce) {
  git::PackBuilder sound = Branch();
  sound.Tree({{"100644", ".gitattributes", sound.Blob("* text\n")}});
  EXPECT_TRUE(NeedsGit(sound.Finish()));
  EXPECT_FALSE(NeedsGit(sound.Finish()));

  git::PackBuilder bad = Branch();
  bad.Tree({{"100644", ".gitmodules", bad.Blob("[submodule \"a\"]\npath = a\nurl = -x\n")}});
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(Refusal(bad.Finish()), testing::HasSubstr("gitmodulesUrl"));
  }
}

TEST_P(IndexInProcessTest, AnApprovalHoldsInOtherStoresThatHaveTheFile) {
  git::PackBuilder sound(GetParam());
  const git::ObjectId file = sound.Blob("* text\n");
  sound.Tree({{"100644", ".gitattributes", file}});
  EXPECT_TRUE(NeedsGit(sound.Finish()));
  receiver_.reset();
  store_ = OpenCounted(directory_.path() + "/2");

  EXPECT_FALSE(NeedsGit(sound.Finish()));
  git::PackBuilder without_file(GetParam());
  without_file.Tree({{"160000", ".gitattributes", file}});
  EXPECT_THAT(Refusal(without_file.Finish()), testing::HasSubstr("gitattributesMissing"));
}

TEST_P(IndexInProcessTest, AnApprovalHoldsOnlyForItsLevels) {
  git::PackBuilder bad(GetParam());
  bad.Tree({{"100644", ".gitmodules", bad.Blob("[submodule \"a\"]\npath = a\nurl = -x\n")}});
  const auto lenient =
      store_->NewReceiver({}, {.fsck_objects = true, .changes = {{"gitmodulesUrl", "ignore"}}});
  ASSERT_TRUE(lenient->Write(bad.Finish()));
  ASSERT_TRUE(lenient->Finish());

  EXPECT_THAT(Refusal(bad.Finish()), testing::HasSubstr("gitmodulesUrl"));
}

TEST_P(IndexInProcessTest, ADropIsNoticedBeforeAndAfterTheCheck) {
  const auto pack = Receive(Branch().Finish()).value();
  ASSERT_TRUE(store_->Drop(Lsn{2}, first_.commit.raw()));
  EXPECT_FALSE(receiver_->CheckAgain());
  EXPECT_THAT(Refusal(Branch().Finish()), testing::HasSubstr(first_.commit.ToHex()));
  EXPECT_FALSE(NeedsGit(Large(200, 1)));
}

TEST_P(IndexInProcessTest, ADroppedObjectCompletesNoPack) {
  ASSERT_TRUE(store_->Drop(Lsn{2}, first_.blob.raw()));
  EXPECT_THAT(Refusal(Branch().Finish()), testing::HasSubstr(first_.blob.ToHex()));
}

TEST_P(IndexInProcessTest, OtherBytesUnderAStoredNameAreRefused) {
  git::PackBuilder builder = Branch();
  const git::ObjectId id = builder.Blob("one");
  const std::string entry = git::WholeEntry(git::ObjectType::kBlob, "two");
  const std::string forged = git::SealPack(GetParam(), 1, entry);
  ASSERT_TRUE(store_->Flush());
  ASSERT_TRUE(files_.WriteFile(root() + "/objects/pack/pack-0.pack", forged));
  ASSERT_TRUE(files_.WriteFile(
      root() + "/objects/pack/pack-0.idx",
      git::WritePackIndex(GetParam(), {{id, {git::kPackHeaderSize, git::Crc32(entry)}}},
                          forged.substr(git::kPackHeaderSize + entry.size()))));
  Reopen();
  EXPECT_NE(Refusal(builder.Finish()), "none");
}

TEST_P(IndexInProcessTest, ADeltaTooShortForGitIsRefused) {
  const std::string delta = {static_cast<char>(text_.size()), '\0'};
  for (git::PackBuilder builder : {git::PackBuilder(GetParam()), Branch()}) {
    builder.Raw(git::EntryHead(git::kReferenceDelta, delta.size()) +
                std::string(first_.blob.raw()) + git::Deflate(delta));
    EXPECT_THAT(Refusal(builder.Finish()), testing::HasSubstr("delta"));
  }
}

TEST_P(IndexInProcessTest, SpoiledDeltasAreJudgedAsByGit) {
  const git::PackBuilder branch = Branch();
  const Seeds seeds = ChooseSeeds(1, 40);
  for (std::uint64_t seed = seeds.first; seed < seeds.end(); ++seed) {
    Prng prng(seed);
    std::string delta = git::MakeDelta(text_, text_ + "more");
    const auto spoil = [&prng](std::string& bytes) {
      char& byte = bytes[prng.Below(bytes.size())];
      byte = static_cast<char>(byte ^ (1 << prng.Below(8)));
    };
    std::string head = git::EntryHead(git::kReferenceDelta, delta.size());
    spoil(prng.Below(4) == 0 ? head : delta);
    git::PackBuilder builder = branch;
    builder.Raw(head + std::string(first_.blob.raw()) + git::Deflate(delta));
    options_.cache->indexings_max = 0;
    const std::string by_git = Refusal(builder.Finish());
    options_.cache->indexings_max = 1;
    processes_ = 0;
    EXPECT_EQ(Refusal(builder.Finish()), by_git) << "QUORATE_SEED=" << seed;
    EXPECT_EQ(processes_ == 0, by_git == "none") << "QUORATE_SEED=" << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, IndexInProcessTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
