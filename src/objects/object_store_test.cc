#include "objects/object_store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <thread>
#include <vector>

#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"
#include "objects/testing/object_store_fixture.h"
#include "objects/testing/read_object.h"

namespace quorate::objects {
namespace {

namespace fs = std::filesystem;

// What is stored where, when it is durable, and what is left behind.
class ObjectStoreTest : public ObjectStoreFixture {
 protected:
  // As earlier releases stored an object.
  void WriteLoose(const git::ObjectId& id, git::ObjectType type, std::string_view content) {
    const std::string hex = id.ToHex();
    const std::string directory = root() + "/objects/" + hex.substr(0, 2);
    ASSERT_TRUE(files_.CreateDirectories(directory));
    ASSERT_TRUE(files_.WriteFile(
        directory + "/" + hex.substr(2),
        git::Deflate(git::ObjectHeader(type, content.size()) + std::string(content))));
  }
};

TEST_P(ObjectStoreTest, SmallPushStaysInMemoryUntilAFlush) {
  const git::SmallPush push = Small("hello\n");
  auto quarantined = Receive(push.pack).value();
  const PackRecord record = quarantined->record();
  EXPECT_EQ(record.inline_bytes, push.pack);
  EXPECT_EQ(record.digest, Sha256(push.pack));
  EXPECT_EQ(record.size, push.pack.size());
  EXPECT_EQ(record.objects, 3U);
  EXPECT_TRUE(NothingIsLeft());  // All of it is in memory.
  EXPECT_FALSE(Has(push.commit));

  ASSERT_TRUE(quarantined->Persist());
  ASSERT_TRUE(Install(record, std::move(quarantined)));
  receiver_.reset();

  EXPECT_TRUE(Has(push.commit));
  EXPECT_EQ(ReadObject(*store_, push.blob).value().content, "hello\n");
  EXPECT_EQ(ReadObject(*store_, push.tree).value().type, git::ObjectType::kTree);
  EXPECT_EQ(Packs(), 0U);
  ExpectSound({push.commit});  // Git needs files.
  EXPECT_EQ(Files().size(), 2U);
  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(ReadObject(*store_, push.blob).value().content, "hello\n");
}

TEST_P(ObjectStoreTest, ManySmallPushesBecomeFewPacks) {
  std::vector<git::ObjectId> parents;
  const int pushes = 700;
  for (int i = 0; i < pushes; ++i) {
    const git::SmallPush push = Small("text " + std::to_string(i), parents);
    Install(push.pack);
    parents = {push.commit};
  }
  ASSERT_TRUE(store_->Flush());
  EXPECT_EQ(Packs(), 3U);
  Reopen();
  EXPECT_TRUE(Has(parents.front()));
  ExpectSound(parents);
}

TEST_P(ObjectStoreTest, QuarantineLeavesNothingBehind) {
  for (const std::string& pack : {Small("hello\n").pack, Large(3, 100000), Large(200, 10)}) {
    auto quarantined = Receive(pack).value();
    quarantined.reset();
    receiver_.reset();
    EXPECT_TRUE(NothingIsLeft());
  }
  receiver_ = store_->NewReceiver();
  ASSERT_TRUE(receiver_->Write(Large(3, 100000).substr(0, 150000)));
  receiver_.reset();  // With its child at work.
  EXPECT_TRUE(NothingIsLeft());
}

TEST_P(ObjectStoreTest, RedoWithoutQuarantineGivesTheSame) {
  git::ObjectId large;
  git::ObjectId many;
  const git::SmallPush push = Small("hello\n");
  const std::vector<PackRecord> records = {Install(push.pack), Install(Large(3, 100000, &large)),
                                           Install(Large(200, 10, &many))};
  ASSERT_TRUE(store_->Flush());
  const std::size_t before = Packs();
  Reopen();
  ASSERT_TRUE(store_->BeginRedo(Lsn{}));
  for (const PackRecord& record : records) {
    EXPECT_TRUE(Install(record, nullptr));
  }
  ASSERT_TRUE(store_->DropStagedExcept({}));
  ASSERT_TRUE(store_->Flush());
  EXPECT_EQ(Packs(), before);
  ExpectSound({push.commit, large, many});
}

TEST_P(ObjectStoreTest, ReplicaInstallsFromTheRecordAlone) {
  git::ObjectId many;
  const git::SmallPush push = Small("hello\n");
  const std::vector<PackRecord> records = {Install(push.pack), Install(Large(200, 10, &many))};
  ASSERT_TRUE(store_->Flush());
  fs::remove_all(root());
  Reopen();
  for (const PackRecord& record : records) {
    ASSERT_TRUE(Install(record, nullptr));
  }
  ExpectSound({push.commit, many});
  EXPECT_EQ(Packs(), 2U);
}

TEST_P(ObjectStoreTest, RedoRepairsWhatAPowerCutEmptied) {
  const git::SmallPush push = Small("hello\n");
  const PackRecord record = Install(push.pack);
  ASSERT_TRUE(store_->Flush());
  for (const std::string& name : Files()) {
    fs::resize_file(root() + "/" + name, name.back() % 2 == 0 ? 0 : 5);
  }
  Reopen();

  ASSERT_TRUE(store_->BeginRedo(Lsn{}));
  ASSERT_TRUE(Install(record, nullptr));
  ASSERT_TRUE(store_->DropStagedExcept({}));

  EXPECT_EQ(ReadObject(*store_, push.blob).value().content, "hello\n");
  ExpectSound({push.commit});
}

TEST_P(ObjectStoreTest, PacksThatASyncCoveredStayAtAStart) {
  const git::SmallPush push = Small("hello\n");
  Install(push.pack);
  const Lsn newest = store_->Flush().value();
  Reopen();

  ASSERT_TRUE(store_->BeginRedo(newest));
  ASSERT_TRUE(store_->DropStagedExcept({}));

  ExpectSound({push.commit});
}

// A pack that stays a pack, a blob in it, and a thin pack whose delta has that blob as its base.
struct RelatedPacks {
  explicit RelatedPacks(git::ObjectFormat format) {
    git::PackBuilder many(format);
    std::vector<git::TreeItem> items = {{"100644", "0", many.Blob(kContent)}};
    for (int i = 1000; i < 1150; ++i) {
      items.push_back({"100644", std::to_string(i), many.Blob(std::to_string(i))});
    }
    many.Commit({.tree = many.Tree(items), .parents = {}});
    pack = many.Finish();
    shared = items.front().id;

    git::PackBuilder delta(format);
    const std::string changed = std::string(kContent) + "and more";
    const git::ObjectId blob = delta.ReferenceDelta(git::ObjectType::kBlob, kContent, changed);
    tip = delta.Commit({.tree = delta.Tree({{"100644", "0", blob}}), .parents = {}});
    thin = delta.Finish();
  }

  static constexpr std::string_view kContent = "a file that changes little from version to version";
  std::string pack;
  git::ObjectId shared;
  std::string thin;
  git::ObjectId tip;
};

TEST_P(ObjectStoreTest, RedoOfAPackIgnoresATornLooseCopyOfItsObject) {
  const RelatedPacks packs(GetParam());
  const PackRecord record = Install(packs.pack);
  fs::remove_all(root() + "/objects/pack");
  Reopen();
  const std::string hex = packs.shared.ToHex();
  const std::string loose = root() + "/objects/" + hex.substr(0, 2) + "/" + hex.substr(2);
  ASSERT_TRUE(files_.CreateDirectories(fs::path(loose).parent_path()));
  ASSERT_TRUE(files_.WriteFile(loose, ""));

  const Status redone = Install(record, nullptr);

  ASSERT_TRUE(redone) << redone.error().ToString();
  EXPECT_EQ(ReadObject(*store_, packs.shared).value().content, RelatedPacks::kContent);
}

TEST_P(ObjectStoreTest, RedoFindsDeltaBasesInAPackThatItRepaired) {
  const RelatedPacks packs(GetParam());
  const PackRecord many = Install(packs.pack);
  const PackRecord thin = Install(packs.thin);
  for (const std::string& name : Files()) {
    fs::permissions(root() + "/" + name, fs::perms::owner_write, fs::perm_options::add);
    fs::resize_file(root() + "/" + name, fs::file_size(root() + "/" + name) / 2);
  }
  Reopen();
  static_cast<void>(store_->Contains(packs.shared));  // Looks at the torn pack.

  ASSERT_TRUE(Install(many, nullptr));
  const Status redone = Install(thin, nullptr);

  EXPECT_TRUE(redone) << redone.error().ToString();
  ExpectSound({packs.tip});
}

TEST_P(ObjectStoreTest, ThinPackInstallsWhereFewerObjectsCountAsSmall) {
  const RelatedPacks packs(GetParam());
  const PackRecord many = Install(packs.pack);
  const PackRecord thin = Receive(packs.thin).value()->record();
  options_.unpack_objects_max = 1;
  Reopen();

  const Status installed = Install(thin, nullptr);

  EXPECT_TRUE(installed) << installed.error().ToString();
  ExpectSound({packs.tip});
}

TEST_P(ObjectStoreTest, AReceiverThatWasCancelledFailsAndLeavesNothing) {
  std::stop_source cancel;
  cancel.request_stop();
  receiver_ = store_->NewReceiver(cancel.get_token());
  git::ObjectId commit;
  const std::string pack = Large(3, 100000, &commit);

  Status written = receiver_->Write(pack);
  if (written) {
    written = receiver_->Finish().error();
  }

  EXPECT_EQ(written.error().code(), Code::kCancelled);
  receiver_.reset();
  EXPECT_EQ(Files(), std::vector<std::string>());
}

TEST_P(ObjectStoreTest, LargePackIsStoredBesideTheLog) {
  git::ObjectId commit;
  const std::string pack = Large(3, 100000, &commit);
  auto quarantined = Receive(pack).value();
  const PackRecord record = quarantined->record();
  EXPECT_EQ(record.inline_bytes, "");
  EXPECT_EQ(record.digest, Sha256(pack));
  EXPECT_EQ(record.size, pack.size());
  EXPECT_EQ(record.objects, 5U);
  EXPECT_EQ(Install(record, nullptr).error().code(), Code::kCorruption);  // Not there yet.

  ASSERT_TRUE(quarantined->Persist());
  const std::string name = "staged/" + record.digest.ToHex();
  EXPECT_EQ(Files(), (std::vector<std::string>{name + ".idx", name + ".pack"}));
  EXPECT_FALSE(Has(commit));

  receiver_.reset();
  ASSERT_TRUE(Install(record, std::move(quarantined)));
  EXPECT_TRUE(Has(commit));
  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(Files().size(), 2U);
  ExpectSound({commit});
}

TEST_P(ObjectStoreTest, PersistedPackOutlivesACrash) {
  git::ObjectId commit;
  auto quarantined = Receive(Large(3, 100000, &commit)).value();
  ASSERT_TRUE(quarantined->Persist());
  const PackRecord record = quarantined->record();
  quarantined.reset();
  receiver_.reset();
  Reopen();

  ASSERT_TRUE(store_->DropStagedExcept({{record.digest}}));
  ASSERT_TRUE(Install(record, nullptr));
  EXPECT_TRUE(Has(commit));
}

TEST_P(ObjectStoreTest, StagedPacksThatNobodyNamesAreDropped) {
  auto lost = Receive(Large(3, 100000)).value();
  ASSERT_TRUE(lost->Persist());
  lost.reset();
  auto held = Receive(Large(2, 100000)).value();
  ASSERT_TRUE(held->Persist());
  std::ofstream(root() + "/staged/strange") << "x";

  ASSERT_TRUE(store_->DropStagedExcept({}));

  const std::string name = "staged/" + held->record().digest.ToHex();
  EXPECT_EQ(Files(), (std::vector<std::string>{name + ".idx", name + ".pack"}));
  ASSERT_TRUE(held->Discard());
  EXPECT_TRUE(Files().empty());
}

TEST_P(ObjectStoreTest, OnePackPushedTwiceIsHeldTwice) {
  git::ObjectId commit;
  const std::string pack = Large(3, 100000, &commit);
  auto first = Receive(pack).value();
  ASSERT_TRUE(first->Persist());
  auto second = Receive(pack).value();
  ASSERT_TRUE(second->Persist());
  receiver_.reset();

  ASSERT_TRUE(first->Discard());
  const PackRecord record = second->record();
  ASSERT_TRUE(Install(record, std::move(second)));
  EXPECT_TRUE(Has(commit));
}

TEST_P(ObjectStoreTest, DiscardLeavesWhatAnEntryMayName) {
  git::ObjectId commit;
  const std::string pack = Large(3, 100000, &commit);
  auto appended = Receive(pack).value();
  ASSERT_TRUE(appended->Persist());
  const PackRecord record = appended->record();
  appended.reset();  // What became of its entry is not known.

  auto refused = Receive(pack).value();
  ASSERT_TRUE(refused->Persist());
  ASSERT_TRUE(refused->Discard());
  receiver_.reset();
  ASSERT_TRUE(Install(record, nullptr));
  EXPECT_TRUE(Has(commit));

  refused = Receive(pack).value();  // Installed, it is nothing that Discard() would take away.
  ASSERT_TRUE(refused->Persist());
  ASSERT_TRUE(refused->Discard());
  refused.reset();
  receiver_.reset();
  EXPECT_TRUE(fs::is_empty(root() + "/staged"));
  EXPECT_TRUE(Has(commit));
}

TEST_P(ObjectStoreTest, DiscardLeavesWhatTheLogNamedAtTheStart) {
  git::ObjectId commit;
  const std::string pack = Large(3, 100000, &commit);
  auto quarantined = Receive(pack).value();
  ASSERT_TRUE(quarantined->Persist());
  const PackRecord record = quarantined->record();
  quarantined.reset();
  receiver_.reset();
  Reopen();
  ASSERT_TRUE(store_->DropStagedExcept({{record.digest}}));

  auto refused = Receive(pack).value();
  ASSERT_TRUE(refused->Persist());
  ASSERT_TRUE(refused->Discard());
  receiver_.reset();
  ASSERT_TRUE(Install(record, nullptr));
  EXPECT_TRUE(Has(commit));
}

TEST_P(ObjectStoreTest, FailedPersistLeavesNothingStaged) {
  auto quarantined = Receive(Large(3, 100000)).value();
  ASSERT_TRUE(ArmFaultPoints("git.persist=fail"));
  EXPECT_FALSE(quarantined->Persist());
  ASSERT_TRUE(ArmFaultPoints(""));
  EXPECT_TRUE(fs::is_empty(root() + "/staged"));
  EXPECT_TRUE(quarantined->Persist());
  EXPECT_EQ(Packs(), 1U);
}

TEST_P(ObjectStoreTest, InstallCutOffBetweenFilesIsDoneAgain) {
  git::ObjectId commit;
  const PackRecord record = Install(Large(3, 100000, &commit));
  // As if the index's move had been lost.
  fs::rename(root() + "/objects/pack/pack-" + record.digest.ToHex() + ".idx",
             root() + "/staged/" + record.digest.ToHex() + ".idx");
  Reopen();
  ASSERT_TRUE(Install(record, nullptr));
  EXPECT_TRUE(Has(commit));
  ExpectSound({commit});
}

TEST_P(ObjectStoreTest, OpenEmptiesIncoming) {
  fs::create_directories(root() + "/incoming/left/objects");
  std::ofstream(root() + "/incoming/left/objects/x") << "x";
  Reopen();
  EXPECT_TRUE(NothingIsLeft());
}

TEST_P(ObjectStoreTest, DamagedInlineBytesAreCorruption) {
  PackRecord record = Install(Small("hello\n").pack);
  record.inline_bytes[30] = static_cast<char>(record.inline_bytes[30] ^ 1);
  EXPECT_EQ(Install(record, nullptr).error().code(), Code::kCorruption);
}

TEST_P(ObjectStoreTest, ObjectThatDoesNotHashToItsNameIsCorruption) {
  const git::SmallPush one = Small("one\n");
  const git::SmallPush two = Small("two\n");
  Install(one.pack);
  WriteLoose(two.blob, git::ObjectType::kBlob, "one\n");
  EXPECT_EQ(ReadObject(*store_, two.blob).error().code(), Code::kCorruption);
  EXPECT_EQ(ReadObject(*store_, one.blob).value().content, "one\n");
}

TEST_P(ObjectStoreTest, LooseObjectsOfEarlierReleasesAreFound) {
  const git::ObjectId id = git::HashObject(GetParam(), git::ObjectType::kBlob, "old\n").value();
  WriteLoose(id, git::ObjectType::kBlob, "old\n");
  EXPECT_EQ(ReadObject(*store_, id).value().content, "old\n");
}

TEST_P(ObjectStoreTest, PacksThatHousekeepingReplacedAreForgotten) {
  git::ObjectId large;
  const PackRecord record = Install(Large(3, 100000, &large));
  EXPECT_TRUE(Has(large));
  git::GitRepo repo(GetParam());
  const std::string objects = store_->objects_directory();
  ASSERT_EQ(repo.RunOver(objects,
                         {"pack-objects", "-q", "--all-progress-implied", "--revs",
                          objects + "/pack/pack"},
                         large.ToHex() + "\n")
                .status,
            0);
  fs::remove(objects + "/pack/pack-" + record.digest.ToHex() + ".idx");
  fs::remove(objects + "/pack/pack-" + record.digest.ToHex() + ".pack");
  EXPECT_EQ(Packs(), 1U);
  EXPECT_EQ(ReadObject(*store_, large).value().type, git::ObjectType::kCommit);
  ExpectSound({large});
}

TEST_P(ObjectStoreTest, ManyPushAtOnce) {
  constexpr int kThreads = 4;
  constexpr int kPushes = 8;
  std::vector<std::thread> threads;
  std::vector<std::vector<git::ObjectId>> tips(kThreads);
  std::mutex install;  // Installs come from one strand.
  threads.reserve(kThreads);
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([this, t, &install, &mine = tips[static_cast<std::size_t>(t)]] {
      for (int i = 0; i < kPushes; ++i) {
        const std::vector<git::ObjectId> parents(mine.begin() + (i == 0 ? 0 : i - 1), mine.end());
        const git::SmallPush push = Small(std::to_string(t) + " " + std::to_string(i), parents);
        const std::unique_ptr<PackReceiver> receiver = store_->NewReceiver();
        if (!receiver->Write(push.pack)) {
          return;
        }
        Result<std::unique_ptr<QuarantinedPack>> pack = receiver->Finish();
        const std::lock_guard lock(install);
        if (!pack) {
          return;
        }
        const PackRecord record = (*pack)->record();
        if (!Install(record, *std::move(pack))) {
          return;
        }
        mine.push_back(push.commit);
      }
    });
  }
  std::vector<git::ObjectId> all;
  for (int t = 0; t < kThreads; ++t) {
    threads[static_cast<std::size_t>(t)].join();
    const std::vector<git::ObjectId>& mine = tips[static_cast<std::size_t>(t)];
    EXPECT_EQ(mine.size(), std::size_t{kPushes});
    all.insert(all.end(), mine.begin(), mine.end());
  }
  ExpectSound(all);
}

INSTANTIATE_TEST_SUITE_P(Formats, ObjectStoreTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
