#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "objects/accepted_pack.h"
#include "objects/object_store.h"
#include "objects/testing/object_store_fixture.h"
#include "objects/testing/odd_entries.h"
#include "objects/testing/read_object.h"

namespace quorate::objects {
namespace {

// Which packs are taken, and what is said of the others.
using PackCheckTest = ObjectStoreFixture;

TEST_P(PackCheckTest, ThinPackIsCheckedAndInstalledAgainstTheStore) {
  std::string text;
  for (int i = 0; i < 100; ++i) {
    text += "line " + std::to_string(i) + "\n";
  }
  const git::SmallPush first = Small(text);
  Install(first.pack);
  git::PackBuilder builder(GetParam());
  const git::ObjectId blob = builder.ReferenceDelta(git::ObjectType::kBlob, text, text + "more\n");
  const git::ObjectId tree = builder.Tree({{"100644", "file", blob}});
  const git::ObjectId commit = builder.Commit({.tree = tree, .parents = {first.commit}});
  const PackRecord record = Install(builder.Finish());

  EXPECT_EQ(ReadObject(*store_, blob).value().content, text + "more\n");
  EXPECT_TRUE(Install(record, nullptr));
  ExpectSound({commit});
}

TEST_P(PackCheckTest, LargeThinPackIsCompleted) {
  const git::SmallPush first = Small(std::string(5000, 'x'));
  Install(first.pack);
  git::PackBuilder builder(GetParam());
  std::vector<git::TreeItem> items;
  for (int i = 1000; i < 1200; ++i) {
    const std::string name = std::to_string(i);
    items.push_back({"100644", name,
                     builder.ReferenceDelta(git::ObjectType::kBlob, std::string(5000, 'x'),
                                            std::string(5000, 'x') + name)});
  }
  const git::ObjectId commit =
      builder.Commit({.tree = builder.Tree(items), .parents = {first.commit}});
  Install(builder.Finish());
  EXPECT_EQ(Packs(), 1U);  // The first one is still in memory.
  ExpectSound({commit});
}

TEST_P(PackCheckTest, ADroppedObjectIsNoBaseOfADelta) {
  const std::string secret(200, 's');
  const git::SmallPush first = Small(secret);
  Install(first.pack);
  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, first.blob.raw()));
  for (const bool repeats : {false, true}) {
    git::PackBuilder builder(GetParam());
    builder.ReferenceDelta(git::ObjectType::kBlob, secret, secret + "more");
    for (int i = 0; i < 200; ++i) {  // Too many for the check in memory.
      builder.Blob(std::to_string(repeats ? i / 2 : i));
    }
    EXPECT_THAT(Refusal(builder.Finish()), testing::HasSubstr(first.blob.ToHex())) << repeats;
  }
}

TEST_P(PackCheckTest, EmptyPackIsLegal) {
  const PackRecord record = Install(git::SealPack(GetParam(), 0, ""));
  EXPECT_EQ(record.objects, 0U);
  EXPECT_TRUE(Install(record, nullptr));
  EXPECT_TRUE(NothingIsLeft());
}

// Whichever way a pack takes, what it refers to must exist, and be what it should.
TEST_P(PackCheckTest, ClosureIsChecked) {
  for (const bool small : {true, false}) {
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    const git::SmallPush push = Small("hello\n");
    const git::ObjectId nowhere = git::IdOf(GetParam(), git::ObjectType::kBlob, "nowhere");

    git::PackBuilder no_blob(GetParam());
    no_blob.Commit({.tree = no_blob.Tree({{"100644", "file", nowhere}}), .parents = {}});
    EXPECT_EQ(Refusal(no_blob.Finish()),
              "invalid_argument: did not receive expected object " + nowhere.ToHex());

    git::PackBuilder no_tree(GetParam());
    no_tree.Commit({.tree = nowhere, .parents = {}});
    EXPECT_EQ(Refusal(no_tree.Finish()),
              "invalid_argument: did not receive expected object " + nowhere.ToHex());

    git::PackBuilder no_parent(GetParam());
    no_parent.Commit({.tree = no_parent.Tree({}), .parents = {nowhere}});
    EXPECT_EQ(Refusal(no_parent.Finish()),
              "invalid_argument: did not receive expected object " + nowhere.ToHex());

    git::PackBuilder no_target(GetParam());
    no_target.Tag({.target = nowhere, .type = git::ObjectType::kBlob, .name = "v1"});
    EXPECT_EQ(Refusal(no_target.Finish()),
              "invalid_argument: did not receive expected object " + nowhere.ToHex());

    git::PackBuilder wrong_type(GetParam());
    const git::ObjectId blob = wrong_type.Blob("x");
    wrong_type.Commit({.tree = blob, .parents = {}});
    EXPECT_NE(Refusal(wrong_type.Finish()), "none");

    EXPECT_TRUE(NothingIsLeft());
  }
}

TEST_P(PackCheckTest, WrongTypeInTheStoreIsRefused) {
  for (const bool small : {true, false}) {
    const git::SmallPush push = Small("hello\n");
    Install(push.pack);
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    git::PackBuilder builder(GetParam());
    builder.Commit({.tree = push.blob, .parents = {}});
    EXPECT_EQ(Refusal(builder.Finish()),
              "invalid_argument: object " + push.blob.ToHex() + ": expected type tree, found blob");
  }
}

TEST_P(PackCheckTest, ReferencesIntoTheStoreAreEnough) {
  const git::SmallPush push = Small("hello\n");
  Install(push.pack);
  git::ObjectId tip;
  for (const bool small : {true, false}) {
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    git::PackBuilder builder(GetParam());
    tip = builder.Commit(
        {.tree = push.tree, .parents = {push.commit}, .message = small ? "one\n" : "two\n"});
    Install(builder.Finish());
    EXPECT_TRUE(Has(tip));
  }
  ExpectSound({tip});
}

TEST_P(PackCheckTest, MalformedObjectsAreRefusedEitherWay) {
  for (const bool small : {true, false}) {
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    git::PackBuilder dot_git(GetParam());
    dot_git.Tree({{"100644", ".git", dot_git.Blob("x")}});
    EXPECT_NE(Refusal(dot_git.Finish()).find("hasDotgit: contains '.git'"), std::string::npos);

    git::PackBuilder no_tree(GetParam());
    no_tree.Add(git::ObjectType::kCommit, "author A <a> 1 +0000\ncommitter A <a> 1 +0000\n\n");
    EXPECT_NE(Refusal(no_tree.Finish()), "none");
  }
  EXPECT_TRUE(NothingIsLeft());
}

TEST_P(PackCheckTest, FilesWithAMeaningToGitAreJudgedByGit) {
  const auto modules = [](std::string_view url, const char* mode) {
    git::PackBuilder builder(GetParam());
    const git::ObjectId blob =
        builder.Blob("[submodule \"a\"]\n\tpath = a\n\turl = " + std::string(url) + "\n");
    builder.Commit({.tree = builder.Tree({{mode, ".gitmodules", blob}}), .parents = {}});
    return builder.Finish();
  };
  EXPECT_NE(Refusal(modules("-u./payload", "100644")).find("gitmodulesUrl"), std::string::npos);
  EXPECT_NE(Refusal(modules("https://example.com/a", "120000")).find("gitmodulesSymlink"),
            std::string::npos);
  EXPECT_TRUE(NothingIsLeft());
  EXPECT_EQ(Refusal(modules("https://example.com/a", "100644")), "none");

  // Approved under one name is not approved under another.
  git::PackBuilder attributes(GetParam());
  const git::ObjectId blob =
      attributes.Blob("[submodule \"a\"]\n\tpath = a\n\turl = -u./payload\n");
  attributes.Commit({.tree = attributes.Tree({{"100644", ".gitattributes", blob}}), .parents = {}});
  EXPECT_EQ(Refusal(attributes.Finish()), "none");
  EXPECT_NE(Refusal(modules("-u./payload", "100644")).find("gitmodulesUrl"), std::string::npos);

  // The same file again needs no process, and still none of its kind gets through.
  EXPECT_EQ(Refusal(modules("https://example.com/a", "100644")), "none");
  EXPECT_NE(Refusal(modules("https://example.com/a", "120000")).find("gitmodulesSymlink"),
            std::string::npos);
  Install(modules("https://example.com/a", "100644"));
  ExpectSound({});
}

// Every kind of damage, on both ways, is refused and leaves nothing.
TEST_P(PackCheckTest, DamagedPacksAreRefused) {
  const std::string sound = Small("hello\n").pack;
  const std::string entries = sound.substr(12, sound.size() - 12 - git::RawSize(GetParam()));
  const std::string huge = git::EntryHead(2, std::uint64_t{1} << 40) + "x";
  std::string flipped = sound;
  flipped[20] = static_cast<char>(flipped[20] ^ 0x10);
  std::string checksum = sound;
  checksum.back() = static_cast<char>(checksum.back() ^ 1);
  std::string version = sound;
  version[7] = 9;
  const std::vector<std::string> packs = {
      "",
      "PACK",
      "GET / HTTP/1.1\r\nHost: x\r\n\r\n",
      sound.substr(0, sound.size() - 1),
      sound.substr(0, 40),
      sound + "x",
      sound + sound,
      flipped,
      checksum,
      version,
      git::SealPack(GetParam(), 2, entries),
      git::SealPack(GetParam(), 4, entries),
      git::SealPack(GetParam(), 1, huge),
      git::SealPack(GetParam(), 0xffffffff, entries),
  };
  for (const bool small : {true, false}) {
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    for (const std::string& pack : packs) {
      const std::string refusal = Refusal(pack);
      EXPECT_EQ(refusal.substr(0, 18), "invalid_argument: ")
          << testing::PrintToString(pack) << small << refusal;
      EXPECT_LT(refusal.size(), 400U);
      EXPECT_TRUE(NothingIsLeft());
    }
  }
}

// Also when it is the base of a delta, and when deltas in the pack have their base in the store.
TEST_P(PackCheckTest, ObjectThatIsThereTwiceIsTaken) {
  const std::string text(200, 't');
  const git::SmallPush first = Small(text);
  Install(first.pack);
  git::ObjectId tip = first.commit;
  for (const bool small : {true, false}) {
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    git::PackBuilder builder(GetParam());
    const std::string name = small ? "small" : "large";
    const git::ObjectId blob = builder.Blob(text + name);
    builder.Blob(text + name);
    const git::ObjectId next = builder.OffsetDelta(blob, text + name + "next");
    const git::ObjectId thin =
        builder.ReferenceDelta(git::ObjectType::kBlob, text, text + name + "thin");
    tip =
        builder.Commit({.tree = builder.Tree(
                            {{"100644", "a", blob}, {"100644", "b", next}, {"100644", "c", thin}}),
                        .parents = {tip}});
    Install(builder.Finish());
    EXPECT_EQ(ReadObject(*store_, next).value().content, text + name + "next");
  }
  ExpectSound({tip});
}

TEST_P(PackCheckTest, LimitsAreRefusedEarlyAndClearly) {
  options_.pack_bytes_max = 1000000;
  options_.object_bytes_max = 1 << 20;
  Reopen();
  EXPECT_EQ(
      Refusal(git::SealPack(GetParam(), 200000, "")),
      "invalid_argument: pack declares 200000 objects, which do not fit into the largest pack");
  EXPECT_EQ(Refusal(Large(11, 100000)), "invalid_argument: pack is larger than 1000000 bytes");
  // A few KiB that inflate to more than an object may have.
  git::PackBuilder bomb(GetParam());
  bomb.Blob(std::string(4 << 20, '\0'));
  EXPECT_EQ(Refusal(bomb.Finish()), "invalid_argument: an object is larger than 1048576 bytes");
  EXPECT_TRUE(NothingIsLeft());
}

TEST_P(PackCheckTest, TheLimitOfAnObjectDoesNotBoundTheirNumber) {
  constexpr std::size_t kObjectMax = 64 << 10;
  options_.object_bytes_max = kObjectMax;
  Reopen();
  git::PackBuilder many(GetParam());
  for (int i = 0; i < 20'000; ++i) {
    many.Blob(std::to_string(i));
  }
  const std::string base(kObjectMax, 'x');
  git::PackBuilder largest = many;
  const git::ObjectId largest_base = largest.Blob(base);
  git::PackBuilder whole = many;
  whole.Blob(base + "y");
  git::PackBuilder by_offset = largest;
  by_offset.OffsetDelta(largest_base, base + "y");
  git::PackBuilder by_name = largest;
  by_name.ReferenceDelta(git::ObjectType::kBlob, base, base + "y");

  EXPECT_EQ(Refusal(largest.Finish()), "none");
  for (const git::PackBuilder* one_too_large : {&whole, &by_offset, &by_name}) {
    EXPECT_EQ(Refusal(one_too_large->Finish()),
              "invalid_argument: an object is larger than 65536 bytes");
  }
  EXPECT_TRUE(NothingIsLeft());
}

TEST_P(PackCheckTest, APackIsTakenOnlyIfTheServerCanReadIt) {
  git::PackBuilder many(GetParam());
  for (int i = 0; i < 150; ++i) {
    many.Blob(std::to_string(i));
  }
  const git::ObjectId base = many.Blob("base");
  const git::ObjectId odd = git::IdOf(GetParam(), git::ObjectType::kBlob, "odd");
  const auto entries = [&base](std::size_t bytes) {
    return std::vector{PaddedBlobEntry("odd", bytes), RawDeltaEntry(base, "\4\3\3odd", bytes),
                       RawDeltaEntry(base, PaddedNumber("\4", bytes) + "\3\3odd"),
                       RawDeltaEntry(base, "\4" + PaddedNumber("\3", bytes) + "\3odd")};
  };
  const auto with = [&many](const std::string& entry) {
    git::PackBuilder pack = many;
    pack.Raw(entry);
    return pack.Finish();
  };
  for (const std::string& entry : entries(10)) {
    const std::string refusal = Refusal(with(entry));
    EXPECT_THAT(refusal, testing::MatchesRegex("invalid_argument: bad pack: .*its size.*"));
    const auto restore = NewReceiverOfAccepted(*store_);
    EXPECT_TRUE(restore->Write(with(entry)) && restore->Finish());
  }
  // The size of an empty result may lack its last byte.
  EXPECT_TRUE(Refusal(with(RawDeltaEntry(base, "\4\x80\x80\x80"))).ends_with("sizes are cut off"));
  EXPECT_TRUE(NothingIsLeft());
  for (const std::string& entry : entries(9)) {
    const auto received = Receive(with(entry));
    ASSERT_TRUE(received) << received.error().ToString();
    EXPECT_EQ(receiver_->Find(odd).value()->content, "odd");
  }
}

TEST_P(PackCheckTest, UnpackedTooLargeForMemoryGoesToAQuarantine) {
  git::PackBuilder builder(GetParam());
  const git::ObjectId blob = builder.Blob(std::string(17 << 20, 'x'));
  const git::ObjectId commit =
      builder.Commit({.tree = builder.Tree({{"100644", "file", blob}}), .parents = {}});
  const PackRecord record = Install(builder.Finish());
  EXPECT_FALSE(record.inline_bytes.empty());
  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(ReadObject(*store_, blob).value().content.size(), std::size_t{17} << 20);
  EXPECT_TRUE(Install(record, nullptr));
  ExpectSound({commit});
}

TEST_P(PackCheckTest, TargetsAreResolvedInPackAndStore) {
  const git::SmallPush push = Small("hello\n");
  Install(push.pack);
  for (const bool small : {true, false}) {
    options_.inline_bytes_max = small ? 128 << 10 : 20;
    Reopen();
    git::PackBuilder builder(GetParam());
    const std::string name = small ? "small" : "large";
    const git::ObjectId inner =
        builder.Tag({.target = push.commit, .type = git::ObjectType::kCommit, .name = name});
    const git::ObjectId outer =
        builder.Tag({.target = inner, .type = git::ObjectType::kTag, .name = name});
    auto quarantined = Receive(builder.Finish()).value();

    const PackReceiver::Target tag = receiver_->Resolve(outer).value();
    EXPECT_EQ(tag.type, git::ObjectType::kTag);
    EXPECT_EQ(tag.peeled, push.commit);
    const PackReceiver::Target commit = receiver_->Resolve(push.commit).value();
    EXPECT_EQ(commit.type, git::ObjectType::kCommit);
    EXPECT_EQ(commit.peeled, std::nullopt);
    const git::ObjectId nowhere = git::IdOf(GetParam(), git::ObjectType::kBlob, "nowhere");
    EXPECT_EQ(receiver_->Resolve(nowhere).error().code(), Code::kNotFound);
    EXPECT_EQ(store_->Resolve(outer).error().code(), Code::kNotFound);

    ASSERT_TRUE(quarantined->Persist());
    const PackRecord record = quarantined->record();
    ASSERT_TRUE(Install(record, std::move(quarantined)));
    EXPECT_EQ(store_->Resolve(outer).value().peeled, push.commit);
    EXPECT_EQ(store_->Resolve(push.blob).value().type, git::ObjectType::kBlob);
  }
}

TEST_P(PackCheckTest, ProgressIsForPeople) {
  const auto progress_of = [this](std::string_view pack) {
    std::string progress;
    const std::unique_ptr<PackReceiver> receiver = store_->NewReceiver();
    receiver->OnProgress([&progress](std::string_view line) { progress += line; });
    EXPECT_TRUE(receiver->Write(pack));
    EXPECT_TRUE(receiver->Finish());
    return progress;
  };

  EXPECT_NE(progress_of(Small("hello\n").pack).find("(3/3)"), std::string::npos);
  EXPECT_NE(progress_of(Large(3, 100000)).find("Receiving objects: 100% (5/5)"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(Formats, PackCheckTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
