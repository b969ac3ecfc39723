// A store whose files are lost or damaged: its inventory, its derived indexes, and the check of connectivity.
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <string>
#include <vector>

#include "base/testing/seeds.h"
#include "objects/damage_watch.h"
#include "objects/derived_indexes.h"
#include "objects/query_source.h"
#include "objects/store_source.h"
#include "objects/testing/object_store_fixture.h"
#include "objects/testing/read_object.h"

namespace quorate::objects {
namespace {

class StoreDamageTest : public ObjectStoreFixture {
 protected:
  StoreDamageTest() {
    options_.indexed_objects_min = 1;
    owner_.save = [this](const Inventory& inventory, bool) {
      owner_.inventory = inventory;
      return Ok();
    };
    owner_.on_damage = [this](const Error&) { ++reports_; };
    owner_.on_indexes_discarded = [this](const Error&) { ++discards_; };
    Reopen();
    Install(first_.pack);
    Install(second_.pack);
    EXPECT_TRUE(Repack());
  }

  Result<RepackReport> Repack() {
    return store_->Repack({.durable = newest_, .tips = {second_.commit}, .everything = true});
  }
  std::string PathOf(std::string_view suffix) const {
    const std::vector<std::string> names = Files();
    const auto found = std::ranges::find_if(
        names, [suffix](const std::string& name) { return name.ends_with(suffix); });
    return found == names.end() ? "" : root() + "/" + *found;
  }
  void FlipLastBit(const std::string& path) {
    std::string bytes = files_.ReadFile(path).value();
    bytes.back() ^= 1;
    ASSERT_TRUE(files_.WriteFile(path, bytes));
  }
  // Flips a bit in the name of the object in the index of the pack.
  void HideInIndex(const git::ObjectId& id) {
    std::string bytes = files_.ReadFile(PathOf(".idx")).value();
    bytes[bytes.find(id.raw()) + id.raw().size() - 1] ^= 1;
    Replace(PathOf(".idx"), bytes);
  }
  // Flips a bit in the entry of the object.
  void Rot(const git::ObjectId& id) {
    const std::string entry(store_->NewQuerySource()->FindForm(id).value().value().entry);
    std::string bytes = files_.ReadFile(PathOf(".pack")).value();
    bytes[bytes.find(entry) + entry.size() - 1] ^= 1;
    Replace(PathOf(".pack"), bytes);
  }
  void Replace(const std::string& path, std::string_view bytes) {
    ASSERT_TRUE(files_.WriteFile(path + ".new", bytes) && files_.Rename(path + ".new", path));
    Reopen();
  }
  // Whether the operation has failed, and has reported damage.
  template <class T>
  bool Reports(const Result<T>& outcome) {
    return std::exchange(reports_, 0) > 0 && !outcome;
  }
  Status Archive() {
    return store_->WritePack({second_.commit}, {}, [](std::string_view) { return Ok(); });
  }
  void Drop(const git::ObjectId& id) {
    newest_ = newest_.Next();
    ASSERT_TRUE(store_->Drop(newest_, id.raw()) && store_->Flush());
  }
  Status Check(Removal removal = {}) {
    return store_->CheckConnectivity(
        {.references = {second_.commit}, .as_of = newest_, .removal = std::move(removal)});
  }

  const git::SmallPush first_ = Small("first");
  const git::SmallPush second_ = Small("second", {first_.commit});
  int reports_ = 0;
  int discards_ = 0;
};

TEST_P(StoreDamageTest, AStoreThatLostAFileIsTheSourceOfNothing) {
  const auto fork =
      ObjectStore::Open(directory_.path() + "/2", GetParam(), files_, children_, random_, {})
          .value();
  for (const std::string& path : {PathOf(".pack"), PathOf(".idx"), root() + "/objects"}) {
    ASSERT_TRUE(files_.Rename(path, directory_.path() + "/away"));
    Reopen();
    reports_ = 0;
    EXPECT_FALSE(store_->PlanDrop({}));
    EXPECT_FALSE(store_->WritePack({}, {}, [](std::string_view) { return Ok(); }));
    EXPECT_FALSE(StoreSource::Open(*store_, {files_, children_, random_}, {}));
    EXPECT_FALSE(fork->ShareWith(*store_, PartitionId{1}, newest_));
    EXPECT_EQ(reports_, 4) << path;

    ASSERT_TRUE(files_.RemoveAll(path) && files_.Rename(directory_.path() + "/away", path));
    EXPECT_TRUE(store_->CompareInventory());
  }
}

TEST_P(StoreDamageTest, EachReaderReportsARottenBlob) {
  Rot(first_.blob);
  EXPECT_TRUE(Reports(ReadObject(*store_, first_.blob)));
  EXPECT_TRUE(Reports(store_->NewQuerySource()->Find(first_.blob, 1000)));
  EXPECT_TRUE(Reports(Archive()));
  EXPECT_TRUE(Reports(StoreSource::Open(*store_, {files_, children_, random_}, {})
                          .value()
                          ->Pack(first_.blob.raw())));
  store_->damage().ExaminePacks();
  EXPECT_GT(std::exchange(reports_, 0), 0);
  Install(Small("third", {second_.commit}).pack);
  EXPECT_TRUE(ReadObject(*store_, second_.blob));
  EXPECT_EQ(reports_, 0) << "these have not met it";
  ASSERT_TRUE(store_->Flush());
  EXPECT_TRUE(Reports(Repack()));
}

TEST_P(StoreDamageTest, EachProcessThatDiesAtARottenTreeHasItReported) {
  ASSERT_TRUE(store_->DiscardIndexes(Error(Code::kInternal, "a bitmap would spare Git the tree")));
  Rot(second_.tree);
  EXPECT_TRUE(Reports(Archive()));
  EXPECT_TRUE(Reports(store_->PlanDrop({.references = {second_.commit}})));
}

TEST_P(StoreDamageTest, APushThatMissesAnObjectFindsTheDamagedIndex) {
  HideInIndex(second_.commit);
  EXPECT_TRUE(Reports(Receive(Small("third", {second_.commit}).pack)));
  EXPECT_TRUE(Reports(store_->Resolve(second_.commit)));
}

TEST_P(StoreDamageTest, APushThatMissesAnObjectFindsTheLostPack) {
  ASSERT_TRUE(files_.RemoveAll(PathOf(".pack")));
  Reopen();
  EXPECT_TRUE(Reports(Receive(Small("third", {second_.commit}).pack)));
}

TEST_P(StoreDamageTest, BadInputIsNoDamage) {
  const git::SmallPush unknown = Small("unknown");
  for (const std::uint32_t in_memory : {100U, 0U}) {
    options_.unpack_objects_max = in_memory;
    Reopen();
    std::string rotten = unknown.pack;
    rotten[30] ^= 1;
    EXPECT_FALSE(Receive(rotten));
    EXPECT_FALSE(Receive(Small("orphan", {unknown.commit}).pack));
  }
  EXPECT_FALSE(store_->Resolve(unknown.commit));
  store_->damage().Examine("fatal: packed object " + first_.blob.ToHex() +
                           " (stored in x) is corrupt");
  store_->damage().ExaminePacks();
  EXPECT_EQ(reports_ + discards_, 0);
}

TEST_P(StoreDamageTest, AStoreThatHasDroppedObjectsSinceAForkIsNotItsSource) {
  const auto fork =
      ObjectStore::Open(directory_.path() + "/2", GetParam(), files_, children_, random_, {})
          .value();
  const Lsn forked = newest_;
  Drop(second_.blob);
  EXPECT_FALSE(fork->ShareWith(*store_, PartitionId{1}, forked));
  EXPECT_FALSE(fork->CheckOrigin(PartitionId{1}, forked));
}

TEST_P(StoreDamageTest, AnOlderListOfDroppedObjectsErasesNothing) {
  Drop(second_.blob);
  const std::string path = PathOf(kDroppedFile);
  const std::string older = files_.ReadFile(path).value();
  Install(second_.pack);
  ASSERT_TRUE(store_->Flush() && store_->CompareInventory() && files_.WriteFile(path, older));
  Reopen();

  EXPECT_EQ(Repack().error().code(), Code::kCorruption);
  Drop(Small("other").blob);
  EXPECT_FALSE(store_->CompareInventory()) << "a list made from the damaged one is damaged, too";
  ExpectSound({second_.commit});
}

TEST_P(StoreDamageTest, ADamagedDerivedIndexIsRemovedBeforeGitReadsItAndRebuilt) {
  for (const char* const suffix : {".bitmap", "/multi-pack-index", ".graph", "-chain"}) {
    for (const bool prunes : {true, false}) {
      discards_ = 0;
      FlipLastBit(PathOf(suffix));
      Reopen();
      EXPECT_TRUE(prunes ? store_->PlanDrop({}).has_value() : store_->PrepareForGit().has_value());
      EXPECT_EQ(PathOf(suffix), "");
      ASSERT_TRUE(Repack() && store_->VerifyIndexes());
      EXPECT_EQ(ListDerivedIndexes(files_, store_->objects_directory())->size(), 3U);
      EXPECT_EQ(discards_, 1) << suffix;
    }
  }
  EXPECT_EQ(reports_, 0);
}

TEST_P(StoreDamageTest, ARepackKeepsAPackWhoseIndexIsDamaged) {
  const std::string pack = PathOf(".pack");
  FlipLastBit(PathOf(".idx"));
  Install(Small("third").pack);

  EXPECT_EQ(Repack().error().code(), Code::kCorruption);
  EXPECT_TRUE(files_.Exists(pack));
}

TEST_P(StoreDamageTest, TheCheckRefusesTheRemovalOfWhatIsReached) {
  const git::SmallPush unreached = Small("unreached");
  Install(unreached.pack);
  const Removal removal{.objects = std::string(unreached.blob.raw())};

  EXPECT_TRUE(Check(removal));
  EXPECT_EQ(Check({.objects = std::string(first_.blob.raw())}).error().code(), Code::kConflict);
  EXPECT_EQ(store_
                ->CheckConnectivity(
                    {.tips = {Small("purged").commit, unreached.commit}, .removal = removal})
                .error()
                .code(),
            Code::kConflict);
  FlipLastBit(PathOf(".idx"));
  EXPECT_EQ(Check(removal).error().code(), Code::kCorruption) << "a damaged store confirms nothing";
}

TEST_P(StoreDamageTest, TheCheckRefusesTheRemovalOfAnLfsFileWithAPointer) {
  const Sha256Digest file = Sha256("art");
  const git::SmallPush push = Small(
      "version https://git-lfs.github.com/spec/v1\noid sha256:" + file.ToHex() + "\nsize 3\n");
  Install(push.pack);

  EXPECT_TRUE(Check({.lfs_files = {file}}));
  EXPECT_EQ(
      store_->CheckConnectivity({.references = {push.commit}, .removal = {.lfs_files = {file}}})
          .error()
          .code(),
      Code::kConflict);
}

TEST_P(StoreDamageTest, TheCheckTellsALossFromALaterRemoval) {
  const ConnectivityRequest earlier{.references = {second_.commit}, .as_of = newest_};
  Drop(first_.blob);

  EXPECT_EQ(store_->CheckConnectivity(earlier).error().code(), Code::kUnavailable);
  EXPECT_EQ(reports_, 0);
  EXPECT_EQ(Check().error().code(), Code::kCorruption);
  EXPECT_EQ(reports_, 1);
}

TEST_P(StoreDamageTest, TheCheckFollowsATreeThatIsTooLargeForMemory) {
  git::PackBuilder builder(GetParam());
  std::vector<git::TreeItem> items;
  for (int i = 100'000; i < 180'000; ++i) {
    items.push_back({"100644", std::string(200, 'n') + std::to_string(i), first_.blob});
  }
  const git::ObjectId tree = builder.Tree(items);
  Install(builder.Finish());

  EXPECT_TRUE(store_->CheckConnectivity({.references = {tree}}));
  EXPECT_EQ(store_
                ->CheckConnectivity(
                    {.references = {tree}, .removal = {.objects = std::string(first_.blob.raw())}})
                .error()
                .code(),
            Code::kConflict);
}

TEST_P(StoreDamageTest, AShortageOfDescriptorsIsNoDamage) {
  if (kSanitized) {
    GTEST_SKIP() << "UBSan needs a pipe to check an object's type";
  }
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = limit.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const Status compared = store_->CompareInventory();
  const Status verified = store_->VerifyIndexes();
  store_->damage().Examine(first_.blob.ToHex());
  store_->damage().ExaminePacks();
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);

  EXPECT_EQ(compared.error().code(), Code::kInternal);
  EXPECT_EQ(verified.error().code(), Code::kInternal);
  EXPECT_EQ(reports_, 0);
  EXPECT_EQ(discards_, 0);
  EXPECT_TRUE(store_->CompareInventory());
}

INSTANTIATE_TEST_SUITE_P(Formats, StoreDamageTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
