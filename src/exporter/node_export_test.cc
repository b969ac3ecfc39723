#include "exporter/node_export.h"

#include <fmt/format.h>

#include <filesystem>
#include <string>
#include <vector>

#include "exporter/testing/export_fixture.h"
#include "git/pack/pack_index.h"
#include "objects/git_lfs_layout.h"
#include "objects/testing/read_object.h"

namespace quorate::exporter {
namespace {

class NodeExportTest : public ExportFixture {
 protected:
  void WriteStore(const std::string& data, kv::WriteBatch batch) {
    ASSERT_TRUE(kv::RocksDbStore::Open(data + "/db", {}, world_.logger)
                    .value()
                    ->Write(std::move(batch), {.sync = true}));
  }
  // The copy stores the entries that the node has written since, and applies none. It gets no pack beside the log.
  void AddTails(const std::string& data, std::uint64_t first = 1, std::uint64_t end = 1000) {
    const txn::Snapshot live = txn::AwaitSnapshot(world_.node->meta()).value();
    kv::WriteBatch batch;
    for (const kv::Family family : {kv::Family::kLog, kv::Family::kRaft}) {
      for (auto at = live.view().NewIterator(family, Key(first), Key(end)); at->Valid();
           at->Next()) {
        batch.Put(family, std::string(at->key()), std::string(at->value()));
      }
    }
    WriteStore(data, std::move(batch));
  }
  void Overwrite(const std::string& data, kv::Family family, const std::string& key) {
    kv::WriteBatch batch;
    batch.Put(family, key, "\1damaged");
    WriteStore(data, std::move(batch));
  }
  static std::string Key(std::uint64_t number) {
    std::string key;
    AppendBigEndian64(key, number);
    return key;
  }
  std::uint64_t LastEntry() { return repository_->transactions().LocalSnapshot()->lsn().value; }
  std::string Before(const std::string& ref) {
    return fmt::format("refs/export/before-{}/{}", LastEntry(), ref);
  }
  void SetRef(const std::string& name, const std::optional<txn::RefValue>& value) {
    Commit(*repository_, [&](txn::Transaction& transaction) {
      return transaction.StageRef({.repository = repository_->id(),
                                   .name = name,
                                   .expected = std::nullopt,
                                   .value = value});
    });
  }
  std::string Noise() {
    std::string bytes;
    while (bytes.size() < 200'000) {
      bytes += Key(world_.random.Next());
    }
    return bytes;
  }
  static std::string Largest(const std::string& folder, const std::string& extension) {
    std::map<std::uintmax_t, std::string> found;
    for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
      if (file.path().extension() == extension) {
        found[file.file_size()] = file.path();
      }
    }
    return found.empty() ? "" : found.rbegin()->second;
  }
  void Flip(const std::string& path) {
    std::string bytes = world_.files.ReadFile(path).value();
    bytes[bytes.size() / 2] ^= 1;
    ASSERT_TRUE(world_.files.WriteFile(path, bytes));
  }
  // Returns the path of the pack that has the object, without a suffix.
  std::string Spoil(const std::string& data, const git::ObjectId& id, std::size_t at = 6,
                    char bits = '\xff') {
    std::string spoiled;
    const std::vector<std::filesystem::directory_entry> files(
        std::filesystem::recursive_directory_iterator(data + "/partitions"), {});
    for (const std::filesystem::directory_entry& file : files) {
      const std::string index = file.path().extension() == ".idx"
                                    ? world_.files.ReadFile(file.path()).value()
                                    : std::string();
      const auto parsed = git::PackIndex::Parse(id.format(), index);
      if (const auto position = parsed ? parsed->names().Find(id) : std::nullopt) {
        spoiled = file.path().parent_path() / file.path().stem();
        std::string pack = world_.files.ReadFile(spoiled + ".pack").value();
        pack.at(parsed.value().OffsetAt(*position) + at) ^= bits;
        EXPECT_TRUE(world_.files.WriteFile(spoiled + ".pack", pack));
      }
    }
    EXPECT_FALSE(spoiled.empty());
    return spoiled;
  }
};

TEST_F(NodeExportTest, TheTailKeepsBothValuesUnlessItFastForwards) {
  const git::ObjectId first = Push(*repository_, "first");
  const git::ObjectId topic = Push(*repository_, "topic", {}, "refs/heads/topic");
  const std::string data = CopyData();
  const git::ObjectId second = Push(*repository_, "second", {first});
  Refs refs = {{kMain, Push(*repository_, "rewritten", {first})}};
  refs[Before(kMain)] = second;
  SetRef("refs/heads/topic", std::nullopt);
  refs[Before("refs/heads/topic")] = topic;
  refs["refs/heads/topic/below"] = Push(*repository_, "below", {}, "refs/heads/topic/below");
  Upload("only in the log");
  AddTails(data);
  for (const Outcome outcome : {Outcome::kExported, Outcome::kUnchanged}) {
    EXPECT_EQ(FromNode(data), (Outcomes{{"a", outcome}}));
    ExpectRefs("a.git", refs);
    ASSERT_EQ(reports_["a"].tail.size(), 4);
    EXPECT_EQ(reports_["a"].tail[0].kept_as, "");
    EXPECT_EQ(refs.at(reports_["a"].tail[1].kept_as), second);
    EXPECT_EQ(reports_["a"].lfs_files, 1);
  }
}

TEST_F(NodeExportTest, SpecialReferences) {
  const git::ObjectId first = Push(*repository_, "first");
  const std::string long_name = "refs/heads/" + std::string(300, 'x');
  Refs refs = {{"refs/export", Push(*repository_, "taken", {}, "refs/export")},
               {long_name, Push(*repository_, "long", {}, long_name)}};
  Push(*repository_, "held", {}, "refs/quorate/held/1");
  SetRef("refs/heads/alias", txn::RefValue{.id = {}, .peeled = {}, .symref = kMain});
  const std::string data = CopyData();
  refs["refs/heads/alias"] = refs[kMain] = Push(*repository_, "other");
  refs[fmt::format("refs/export-2/before-{}/{}", LastEntry(), kMain)] = first;
  Commit(*repository_, [&](txn::Transaction& transaction) {
    return transaction.StageHead(repository_->id(), {.id = first, .peeled = {}, .symref = {}});
  });
  AddTails(data);
  FromNode(data);
  ExpectRefs("a.git", refs);
  EXPECT_EQ(Git("a.git", {"symbolic-ref", "refs/heads/alias"}), "refs/heads/main\n");
  EXPECT_EQ(Git("a.git", {"rev-parse", "HEAD"}), first.ToHex() + "\n");
}

TEST_F(NodeExportTest, APurgeInTheTailRemovesTheOldValue) {
  Push(*repository_, "secret");
  const std::string data = CopyData();
  const git::ObjectId clean = Push(*repository_, "clean");
  ASSERT_TRUE(world_.node->maintenance().Prune(*repository_, {.named = {BlobOf("secret")}}));
  AddTails(data);
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kExported}}));
  ExpectRefs("a.git", {{kMain, clean}});
  EXPECT_THAT(reports_["a"].warnings, Mentions("purged"));
}

TEST_F(NodeExportTest, AReplicaThatMissedAPurgeObeysTheCatalog) {
  Push(*repository_, "secret");
  const auto file =
      git::ObjectId::FromRaw(git::ObjectFormat::kSha256, Upload("secret file").view());
  const std::string data = CopyData();
  const git::ObjectId clean = Push(*repository_, "clean");
  ASSERT_TRUE(archive::RecordPurge(world_.node->meta(), repository_->partition(),
                                   {BlobOf("secret"), file.value()}, world_.wall.Now(), {}));
  AddTails(data, 1, 2);
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}}));
  EXPECT_FALSE(Has("a.git%incomplete", BlobOf("secret")));
  EXPECT_EQ(reports_["a"].lfs_files, 0);
  AddTails(data);
  FromNode(data);
  ExpectRefs("a.git", {{kMain, clean}});
}

TEST_F(NodeExportTest, AnAbsentPackOfTheTailCostsOnlyItsOwnPush) {
  const git::ObjectId first = Push(*repository_, "first");
  const std::string data = CopyData();
  Push(*repository_, Noise(), {first});
  const std::string kept = Before(kMain);
  const git::ObjectId later = Push(*repository_, "later", {first}, "refs/heads/later");
  AddTails(data);
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}}));
  ExpectRefs("a.git%incomplete", {{kMain, first}, {kept, first}, {"refs/heads/later", later}});
}

TEST_F(NodeExportTest, ADamagedEntryEndsTheTail) {
  const std::string data = CopyData();
  const git::ObjectId first = Push(*repository_, "first");
  Push(*repository_, "second", {first});
  AddTails(data);
  Overwrite(data, kv::Family::kLog, Key(repository_->partition().value) + Key(LastEntry()));
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}}));
  ExpectRefs("a.git%incomplete", {{kMain, first}});
}

TEST_F(NodeExportTest, TheTailOfTheCatalogCreatesRenamesAndDeletes) {
  const git::ObjectId old = Push(*world_.Create("reused").value(), "old");
  const std::string spare =
      fmt::format("unnamed-{}", world_.Find("reused").value()->partition().value);
  ASSERT_TRUE(world_.Create("doomed") && world_.Create("gone") && world_.Delete("gone"));
  const std::string data = CopyData();
  ASSERT_TRUE(world_.Rename(repository_->partition(), "b") && world_.Delete("reused") &&
              world_.Delete("doomed"));
  const git::ObjectId fresh = Push(*world_.Create("reused").value(), "fresh");
  AddTails(data, 1, 2);
  EXPECT_EQ(FromNode(data, "a"), (Outcomes{{"b", Outcome::kExported}}));
  EXPECT_THAT(reports_["b"].warnings, Mentions("rename from a"));
  EXPECT_EQ(FromNode(data), (Outcomes{{"b", Outcome::kUnchanged},
                                      {"doomed", Outcome::kExported},
                                      {"reused", Outcome::kLacking},
                                      {spare, Outcome::kExported}}));
  EXPECT_THAT(reports_["doomed"].warnings, Mentions("deletion"));
  ExpectRefs(spare + ".git", {{kMain, old}});
  AddTails(data);
  FromNode(data);
  ExpectRefs("reused.git", {{kMain, fresh}});
  EXPECT_EQ(TryNode(data, "gone").error().code(), Code::kNotFound);
}

TEST_F(NodeExportTest, AReplicaThatWentBeforeTheCatalogAppliedItsDeletionIsNotLacking) {
  const std::uint64_t partition = world_.Create("gone").value()->partition().value;
  const std::string data = CopyData();
  kv::WriteBatch batch;
  for (const kv::Family family : {kv::Family::kLog, kv::Family::kRaft, kv::Family::kState}) {
    batch.DeleteRange(family, Key(partition), Key(partition + 1));
  }
  WriteStore(data, std::move(batch));
  std::filesystem::remove_all(fmt::format("{}/partitions/{}", data, partition));
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kExported}, {"gone", Outcome::kLacking}}));

  ASSERT_TRUE(world_.Delete("gone"));
  AddTails(data, 1, 2);

  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kUnchanged}}));
  EXPECT_EQ(TryNode(data, "gone").error().code(), Code::kNotFound);
}

TEST_F(NodeExportTest, AForkHasOnlyItsOwnObjects) {
  const git::ObjectId first = Push(*repository_, "first");
  Push(*repository_, "hidden", {first});
  Fork("a", "a/fork", first);
  const std::string data = CopyData();
  FromNode(data);
  std::filesystem::remove_all(data);
  std::filesystem::remove_all(to_ + "/a.git");
  ExpectRefs("a/fork.git", {{kMain, first}});
}

TEST_F(NodeExportTest, ADamagedRepositoryKeepsTheRestAndFailsAlone) {
  const std::string noise = Noise();
  Push(*repository_, "second", {Push(*repository_, noise)});
  Upload("intact");
  const Sha256Digest changed = Upload("changed");
  const Sha256Digest lost = Upload("lost");
  Push(*world_.Create("b").value(), "other");
  const std::string data = CopyData();
  const std::string folder = fmt::format("{}/partitions/{}/", data, repository_->partition().value);
  Flip(Largest(folder, ".pack"));
  Flip(folder + objects::NameOfLfsFile(changed));
  ASSERT_TRUE(std::filesystem::remove(folder + objects::NameOfLfsFile(lost)));
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}, {"b", Outcome::kExported}}));
  EXPECT_THAT(reports_["a"].errors, AllOf(Mentions(changed.ToHex()), Mentions(lost.ToHex()),
                                          Mentions(BlobOf(noise).ToHex())));
  EXPECT_EQ(reports_["a"].lfs_files, 1);
  EXPECT_TRUE(Has("a.git%incomplete", BlobOf("second")));
  FromNode(data);
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git%incomplete", "b.git"));
  FromNode(CopyData());
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "b.git"));
}

TEST_F(NodeExportTest, TheHistoryBehindADamagedObjectIsSaved) {
  const Chain chain = PushChain(*repository_, 6);
  for (const git::ObjectId& lost : {chain.commits[3], chain.trees[5], chain.blobs[0]}) {
    for (const bool has_index : {true, false}) {
      const std::string data = CopyData();
      const std::string pack = Spoil(data, lost);
      ASSERT_TRUE(has_index || std::filesystem::remove(pack + ".idx"));
      std::filesystem::remove_all(to_);
      EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}}));
      EXPECT_THAT(Lacking("a.git%incomplete", chain), testing::ElementsAre(lost));
      EXPECT_THAT(reports_["a"].errors,
                  Mentions(fmt::format("lacks {:d} commits or tags, {:d} trees and {:d} files",
                                       lost == chain.commits[3], lost == chain.trees[5],
                                       lost == chain.blobs[0])));
    }
  }
}

TEST_F(NodeExportTest, ACutPackLosesOnlyItsEnd) {
  const Chain chain = PushChain(*repository_, 6);
  const std::string data = CopyData();
  const std::string pack = Largest(data, ".pack");
  const auto cut = [&](std::size_t bytes) {
    const std::string whole = world_.files.ReadFile(pack).value();
    ASSERT_TRUE(world_.files.WriteFile(pack, whole.substr(0, whole.size() - bytes)));
    std::filesystem::remove_all(to_);
  };
  cut(git::RawSize(git::ObjectFormat::kSha1));
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kExported}}));
  ExpectRefs("a.git", {{kMain, chain.commits.back()}});
  cut(1);
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}}));
  EXPECT_EQ(Lacking("a.git%incomplete", chain).size(), 1);
  EXPECT_THAT(reports_["a"].warnings, Mentions("1 of its 18 objects cannot be read"));
}

TEST_F(NodeExportTest, ADeltaOnALostObjectDoesNotCostItsWholePush) {
  const std::string text(100, 't');
  const git::ObjectId first = Push(*repository_, text);
  const std::string data = CopyData();
  git::PackBuilder pack;
  const git::ObjectId blob = pack.ReferenceDelta(git::ObjectType::kBlob, text, text + "more");
  const git::ObjectId tip =
      pack.Commit({.tree = pack.Tree({{"100644", "file", blob}}), .parents = {first}});
  PushPack(*repository_, pack.Finish(), tip);
  AddTails(data);
  Spoil(data, BlobOf(text));
  EXPECT_EQ(FromNode(data), (Outcomes{{"a", Outcome::kIncomplete}}));
  EXPECT_EQ(Git("a.git%incomplete", {"rev-parse", kMain}), tip.ToHex() + "\n");
}

TEST_F(NodeExportTest, ADamagedForkGetsNoObjectOfItsOrigin) {
  const Chain chain = PushChain(*repository_, 6);
  const git::ObjectId hidden = Push(*repository_, "hidden", {chain.commits[1]}, "refs/hidden/one");
  CopyData();  // Now one pack has both.
  Fork("a", "fork", chain.commits.back());
  const auto export_without = [&](const std::string& part) {
    const std::string data = CopyData();
    Spoil(data, chain.commits[3]);
    const std::uint64_t partition = world_.Find("fork").value()->partition().value;
    const std::string folder = fmt::format("{}/partitions/{}", data, partition);
    ASSERT_TRUE(part.empty() || std::filesystem::remove_all(folder + part) > 0) << part;
    std::filesystem::remove_all(to_);
    FromNode(data);
    const std::string result =
        reports_.contains("fork") ? "fork" : fmt::format("unnamed-{}", partition);
    EXPECT_FALSE(Has(result + ".git%incomplete", hidden)) << part;
    EXPECT_FALSE(Has(result + ".git%incomplete", BlobOf("hidden"))) << part;
  };
  for (const char* part : {"/objects/info/origin", "/../../db", ""}) {
    export_without(part);
  }
  EXPECT_THAT(reports_["fork"].warnings, Mentions("may belong to the origin"));

  ASSERT_TRUE(world_.node->maintenance().Prune(*world_.Find("fork").value(), {}));
  for (const char* part : {"/objects/info/dropped", "/objects/info", "/../../db", ""}) {
    export_without(part);
  }
  EXPECT_THAT(Lacking("fork.git%incomplete", chain), testing::ElementsAre(chain.commits[3]));
}

TEST_F(NodeExportTest, TheSearchBehindDamageFindsNoPurgedObject) {
  const Chain chain = PushChain(*repository_, 6);
  const git::ObjectId tainted = Push(*repository_, "secret", {chain.commits[2]}, "refs/heads/leak");
  SetRef("refs/heads/leak", std::nullopt);
  const std::string lagging = CopyData();
  ASSERT_TRUE(archive::RecordPurge(world_.node->meta(), repository_->partition(),
                                   {BlobOf("secret")}, world_.wall.Now(), {}));
  AddTails(lagging, 1, 2);
  ASSERT_TRUE(world_.node->maintenance().Prune(*repository_, {.named = {BlobOf("secret")}}));
  for (const std::string& data : {lagging, CopyData()}) {
    Spoil(data, chain.commits[3]);
    std::filesystem::remove_all(to_);
    FromNode(data);
    EXPECT_THAT(Lacking("a.git%incomplete", chain), testing::ElementsAre(chain.commits[3]));
    EXPECT_FALSE(Has("a.git%incomplete", BlobOf("secret")) || Has("a.git%incomplete", tainted));
  }
}

TEST_F(NodeExportTest, APurgedObjectDoesNotReturnAsAnotherType) {
  const Chain chain = PushChain(*repository_, 2);
  const git::ObjectId secret = Push(*repository_, "other", {}, "refs/heads/leak");
  SetRef("refs/heads/leak", std::nullopt);
  const std::string data = CopyData();
  ASSERT_TRUE(archive::RecordPurge(world_.node->meta(), repository_->partition(), {secret},
                                   world_.wall.Now(), {}));
  AddTails(data, 1, 2);
  const std::string content = objects::ReadObject(repository_->objects(), secret).value().content;
  Spoil(data, chain.commits[0]);
  ASSERT_TRUE(std::filesystem::remove(Spoil(data, secret, 0, 0x20) + ".idx"));
  FromNode(data);
  EXPECT_TRUE(Has("a.git%incomplete", chain.blobs[0]));
  EXPECT_FALSE(
      Has("a.git%incomplete", git::IdOf(secret.format(), git::ObjectType::kBlob, content)));
}

TEST_F(NodeExportTest, FoundReferencesAreHiddenIfAnyOthersAre) {
  const Chain chain = PushChain(*repository_, 3);
  Commit(*repository_, [&](txn::Transaction& transaction) {
    return transaction.StageConfig(repository_->id(), "transfer.hiderefs", std::nullopt,
                                   std::vector<std::string>{"refs/heads"});
  });
  const std::string data = CopyData();
  Spoil(data, chain.commits[1]);
  FromNode(data);
  EXPECT_TRUE(Has("a.git%incomplete", chain.commits[0]));
  EXPECT_EQ(Git("a.git%incomplete", {"ls-remote", "--refs", to_ + "/a.git%incomplete"}), "");
}

TEST_F(NodeExportTest, ADamagedIndexAndALostVersionCostNothing) {
  const git::ObjectId first = Push(*repository_, "first");
  const std::string data = CopyData();
  Flip(Largest(data, ".idx"));
  ASSERT_TRUE(std::filesystem::remove(data + "/VERSION"));
  FromNode(data);
  ExpectRefs("a.git", {{kMain, first}});
  ASSERT_TRUE(world_.files.WriteFile(data + "/VERSION", "quorate data 99\n"));
  EXPECT_THAT(TryNode(data).error().message(), testing::HasSubstr("another release"));
}

TEST_F(NodeExportTest, ADamagedRecordOfTheCatalogCostsOneName) {
  const git::ObjectId first = Push(*repository_, "first");
  ASSERT_TRUE(world_.Create("b"));
  const std::string data = CopyData();
  Overwrite(data, kv::Family::kState, Key(1) + "Krepository/a");
  EXPECT_EQ(FromNode(data),
            (Outcomes{{"b", Outcome::kExported}, {"unnamed-2", Outcome::kExported}}));
  EXPECT_THAT(damage_, Mentions("catalog"));
  ExpectRefs("unnamed-2.git", {{kMain, first}});
}

TEST_F(NodeExportTest, ADamagedCatalogSetsNothingAside) {
  FromNode(CopyData());
  ASSERT_TRUE(world_.Create("b"));
  const std::string data = CopyData();
  Overwrite(data, kv::Family::kState, Key(1) + "Krepository/a");
  FromNode(data);
  EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "b.git"));
}

TEST_F(NodeExportTest, TheOnlyReplicaGetsItsNameFromAnotherNode) {
  expects_warnings_ = true;
  const std::string newer = CopyData();
  const git::ObjectId tip = Push(*world_.Create("old").value(), "only");
  const std::string older = newer + "-older";
  std::filesystem::copy(newer, older, std::filesystem::copy_options::recursive);
  AddTails(older);
  ASSERT_TRUE(world_.Rename(world_.Find("old").value()->partition(), "new"));
  AddTails(newer, 1, 2);
  for (const bool older_first : {true, false}) {
    std::filesystem::remove_all(to_);
    FromNode(older_first ? older : newer);
    FromNode(older_first ? newer : older);
    EXPECT_THAT(Listing(), testing::ElementsAre("a.git", "new.git"));
    ExpectRefs("new.git", {{kMain, tip}});
  }
}

TEST_F(NodeExportTest, WithoutAStoreTheTipsAreFoundInThePacks) {
  const git::ObjectId tip = Push(*repository_, "second", {Push(*repository_, "first")});
  Upload("file");
  const std::string data = CopyData();
  std::filesystem::remove_all(data + "/db");
  EXPECT_EQ(FromNode(data), (Outcomes{{"unnamed-2", Outcome::kIncomplete}}));
  ExpectRefs("unnamed-2.git%incomplete", {{"refs/export/found/" + tip.ToHex(), tip}});
  EXPECT_EQ(reports_["unnamed-2"].lfs_files, 1);
}

TEST_F(NodeExportTest, EachKindOfFormerReplicaGivesItsLfsFiles) {
  expects_warnings_ = true;
  const git::ObjectId tip = Push(*repository_, "first");
  const std::string file = objects::NameInGitLfs(Upload("file"));
  const StorageId storage_id = FirstStorageId(repository_->partition());
  const std::string kept = CopyData();
  const std::string unchosen = CopyData();
  const std::string unknown = CopyData();
  for (const std::string& data : {kept, unchosen}) {
    kv::WriteBatch batch;
    cluster::LocalRecords::PutSetAside(storage_id, batch);
    cluster::LocalRecords::PutStorageId(repository_->partition(), NextStorageId(storage_id), batch);
    if (data == unchosen) {
      cluster::LocalRecords::PutUnchosen(storage_id, "old", batch);
    }
    WriteStore(data, std::move(batch));
  }
  std::filesystem::rename(unchosen + "/partitions/2", unchosen + "/partitions/unchosen-2");
  std::filesystem::create_directories(unknown + "/partitions/set-aside/1");
  std::filesystem::copy(unknown + "/partitions/2", unknown + "/partitions/set-aside/1/2",
                        std::filesystem::copy_options::recursive);

  EXPECT_EQ(FromSetAside(kept), (Outcomes{{"node-1/2/a", Outcome::kExported}}));
  EXPECT_EQ(FromSetAside(unchosen), (Outcomes{{"node-1/unchosen-2/old", Outcome::kExported}}));
  EXPECT_EQ(FromSetAside(unknown),
            (Outcomes{{"node-1/set-aside/1/2/unnamed-2", Outcome::kIncomplete}}));
  EXPECT_EQ(FromNode(unknown), (Outcomes{{"a", Outcome::kExported}}));

  EXPECT_THAT(warnings_, Mentions("partitions/set-aside/1/2, or add --set-aside"));
  for (const std::string result :
       {"2/a.git", "unchosen-2/old.git", "set-aside/1/2/unnamed-2.git%incomplete"}) {
    EXPECT_TRUE(Has("node-1/" + result, tip)) << result;
    EXPECT_EQ(world_.files.ReadFile(fmt::format("{}/node-1/{}/{}", to_, result, file)).value(),
              "file");
  }
}

TEST_F(NodeExportTest, ALostTableOfTheLogCostsNoNameOrReference) {
  const git::ObjectId first = Push(*repository_, "first");
  const std::string data = CopyData();
  kv::WriteBatch batch;
  batch.Put(kv::Family::kLog, Key(999), Noise());
  WriteStore(data, std::move(batch));
  WriteStore(data, {});  // An opening writes tables.
  ASSERT_TRUE(std::filesystem::remove(Largest(data, ".sst")));
  FromNode(data);
  EXPECT_THAT(damage_, Mentions("the store is damaged"));
  // It is incomplete if a compaction has moved its log into that table.
  ExpectRefs(std::filesystem::path(reports_["a"].path).filename(), {{kMain, first}});
}

}  // namespace
}  // namespace quorate::exporter
