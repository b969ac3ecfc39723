#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "git/pack/pack_format.h"
#include "git/pack/pack_indexing.h"
#include "git/pack/zlib.h"
#include "objects/accepted_pack.h"
#include "objects/object_cache.h"
#include "objects/quarantine_reader.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

class IndexPackTest : public ObjectStoreFixture, private env::ChildLauncher {
 protected:
  IndexPackTest() {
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

TEST_P(IndexPackTest, ABranchIsValidatedWithoutAProcess) {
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

TEST_P(IndexPackTest, LeaderAndFollowerWriteTheIndexOfGit) {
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

TEST_P(IndexPackTest, NoSizeNeedsGit) {
  EXPECT_FALSE(NeedsGit(Large(5000, 1)));
  EXPECT_FALSE(NeedsGit(Large(1, 5 << 20)));

  git::PackBuilder builder = Branch();
  std::string entries;
  while (entries.size() < 5 << 20) {
    const std::string name = std::to_string(10'000'000 + entries.size()) + text_;
    entries += git::TreeContent({{"100644", name, first_.blob}});
  }
  builder.Add(git::ObjectType::kTree, entries);
  const std::string stored(9 << 20, 's');
  Install(Small(stored).pack);
  const git::ObjectId next = builder.ReferenceDelta(git::ObjectType::kBlob, stored, stored + "1");
  const git::ObjectId last = builder.OffsetDelta(next, stored + "2");
  const PackRecord record = Install(builder.Finish());
  git::PackBuilder on_a_delta = Branch();
  const git::ObjectId third =
      on_a_delta.ReferenceDelta(git::ObjectType::kBlob, stored + "2", stored + "3");
  const PackRecord second = Install(on_a_delta.Finish());

  EXPECT_EQ(processes_, 0);
  EXPECT_EQ(store_->Find(last, 10 << 20).value()->content, stored + "2");
  EXPECT_EQ(store_->Find(third, 10 << 20).value()->content, stored + "3");
  ExpectIndexOfGit(root(), record);
  ExpectIndexOfGit(root(), second);
  EXPECT_TRUE(std::filesystem::is_empty(root() + "/incoming"));
}

TEST_P(IndexPackTest, BytesThatTheDiskChangedGetNoNewChecksum) {
  git::PackBuilder builder = Branch();
  builder.Blob("no delta builds on this entry, so nothing inflates it again");
  const std::string pack = builder.Finish();
  receiver_ = store_->NewReceiver();
  ASSERT_TRUE(receiver_->Write(pack));
  const std::vector<std::string> files = Files();
  const auto file = std::ranges::find_if(
      files, [](const std::string& name) { return name.ends_with("pack-received.pack"); });
  ASSERT_NE(file, files.end());
  const std::size_t last = pack.size() - git::RawSize(GetParam()) - 1;
  const std::string flipped(1, static_cast<char>(pack[last] ^ 1));
  ASSERT_TRUE(files_.WriteAt(root() + "/" + *file, last, flipped));

  const auto received = receiver_->Finish();
  ASSERT_FALSE(received);
  EXPECT_THAT(received.error().message(), testing::HasSubstr("the disk has changed"));
}

TEST_P(IndexPackTest, AFlawInAStreamedTreeIsFound) {
  options_.cache->indexing.bytes_per_push = 64;
  git::PackBuilder builder = Branch();
  builder.Tree({{"100644", ".git", first_.blob}});
  EXPECT_THAT(Refusal(builder.Finish()), testing::HasSubstr("hasDotgit"));
}

TEST_P(IndexPackTest, TheScratchFilesOfAPushLeaveTheReserveOfTheDisk) {
  options_.free_bytes_min = 1ULL << 60;
  receiver_.reset();
  store_ = OpenCounted(directory_.path() + "/2");
  git::PackBuilder builder(GetParam());
  const std::string base(9 << 20, 'b');
  builder.OffsetDelta(builder.Blob(base), base + "1");

  EXPECT_EQ(Refusal(builder.Finish()), "resource_exhausted: the disk is full");

  // Another node has accepted the pack, which is too large for the memory when unpacked.
  const std::string pack = builder.Finish();
  const PackRecord logged{
      .digest = Sha256(pack), .size = pack.size(), .objects = 2, .inline_bytes = pack};
  EXPECT_TRUE(Install(logged, nullptr));
}

TEST_P(IndexPackTest, PushesShareTheMemoryForTables) {
  options_.cache->indexing.objects.size = 6000;
  EXPECT_THAT(Refusal(Large(6000, 1)),
              testing::HasSubstr("the pack has 6002 objects, and this node has memory for 6000"));
  const auto restore = NewReceiverOfAccepted(*store_);
  const std::string archived = Large(11'000, 1);
  ASSERT_TRUE(restore->Write(archived));

  EXPECT_THAT(Refusal(Large(5000, 1)), testing::HasSubstr("try again later"));
  EXPECT_EQ(Refusal(Branch().Finish()), "none");
  ASSERT_TRUE(restore->Finish());
  EXPECT_EQ(Refusal(Large(5000, 1)), "none");
}

TEST_P(IndexPackTest, MoreReferencesThanThePackCanAnswerAreRefused) {
  git::PackBuilder builder = Branch();
  std::vector<git::TreeItem> items;
  for (int i = 100'000; i < 160'000; ++i) {
    const std::string name = std::to_string(i);
    items.push_back({"100644", name, git::IdOf(GetParam(), git::ObjectType::kBlob, name)});
  }
  builder.Tree(items);
  EXPECT_THAT(Refusal(builder.Finish()), testing::HasSubstr("did not receive expected object"));

  git::PackBuilder blobs(GetParam());
  for (const git::TreeItem& item : items) {
    blobs.Blob(item.name);
  }
  Install(blobs.Finish());
  EXPECT_EQ(Refusal(builder.Finish()), "none");
}

TEST_P(IndexPackTest, TheEmptyTreeIsAddedIfAClientLeavesItOut) {
  const git::ObjectId empty = git::IdOf(GetParam(), git::ObjectType::kTree, "");
  git::PackBuilder builder(GetParam());
  const git::ObjectId commit = builder.Commit({.tree = empty, .parents = {}});

  EXPECT_EQ(Install(builder.Finish()).objects, 2U);

  EXPECT_TRUE(Has(empty));
  ExpectSound({commit});
}

TEST_P(IndexPackTest, NoObjectIsStoredTwice) {
  git::PackBuilder circle = Branch();  // It yields its own base.
  circle.ReferenceDelta(git::ObjectType::kBlob, text_ + "0", text_);
  circle.Blob(text_ + "1");
  const PackRecord record = Install(circle.Finish());

  EXPECT_EQ(record.objects, 121U);
  EXPECT_EQ(processes_, 0);
  ExpectIndexOfGit(root(), record);
  ExpectSound({tip_});
}

TEST_P(IndexPackTest, GitChecksEachSettingsFileOnce) {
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

TEST_P(IndexPackTest, AnApprovalHoldsInOtherStoresThatHaveTheFile) {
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

TEST_P(IndexPackTest, AnApprovalHoldsOnlyForItsLevels) {
  git::PackBuilder bad(GetParam());
  bad.Tree({{"100644", ".gitmodules", bad.Blob("[submodule \"a\"]\npath = a\nurl = -x\n")}});
  const auto lenient =
      store_->NewReceiver({}, {.fsck_objects = true, .changes = {{"gitmodulesUrl", "ignore"}}});
  ASSERT_TRUE(lenient->Write(bad.Finish()));
  ASSERT_TRUE(lenient->Finish());

  EXPECT_THAT(Refusal(bad.Finish()), testing::HasSubstr("gitmodulesUrl"));
}

TEST_P(IndexPackTest, ADropIsNoticedBeforeAndAfterTheCheck) {
  const auto pack = Receive(Branch().Finish()).value();
  ASSERT_TRUE(store_->Drop(Lsn{2}, first_.commit.raw()));
  EXPECT_FALSE(receiver_->CheckAgain());
  EXPECT_THAT(Refusal(Branch().Finish()), testing::HasSubstr(first_.commit.ToHex()));
  EXPECT_FALSE(NeedsGit(Large(200, 1)));
}

TEST_P(IndexPackTest, ADroppedObjectCompletesNoPack) {
  ASSERT_TRUE(store_->Drop(Lsn{2}, first_.blob.raw()));
  EXPECT_THAT(Refusal(Branch().Finish()), testing::HasSubstr(first_.blob.ToHex()));
}

TEST_P(IndexPackTest, OtherBytesUnderAStoredNameAreRefused) {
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
  for (const std::uint64_t memory : {8U << 20, 8U}) {  // The second streams each blob.
    options_.cache->indexing.bytes_per_push = memory;
    EXPECT_THAT(Refusal(builder.Finish()), testing::HasSubstr("stored with another content"));
  }
}

TEST_P(IndexPackTest, ADeltaTooShortForGitIsRefused) {
  const std::string delta = {static_cast<char>(text_.size()), '\0'};
  for (git::PackBuilder builder : {git::PackBuilder(GetParam()), Branch()}) {
    builder.Raw(git::EntryHead(git::kReferenceDelta, delta.size()) +
                std::string(first_.blob.raw()) + git::Deflate(delta));
    EXPECT_THAT(Refusal(builder.Finish()), testing::HasSubstr("delta"));
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, IndexPackTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
