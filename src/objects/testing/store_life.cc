#include "objects/testing/store_life.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "objects/internal/files/pack_files.h"
#include "objects/testing/read_object.h"

namespace quorate::objects {
namespace {

std::vector<std::string> NamesBelow(const std::string& directory) {
  std::vector<std::string> names;
  if (!std::filesystem::exists(directory)) {
    return names;  // A store without objects has no files.
  }
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.is_regular_file()) {
      names.push_back(std::filesystem::relative(entry.path(), directory).string());
    }
  }
  std::ranges::sort(names);
  return names;
}

// Each object's name on a line.
std::string ObjectsIn(git::GitRepo& repo, const std::string& objects) {
  return repo.RunOver(objects, {"cat-file", "--batch-all-objects", "--batch-check=%(objectname)"})
      .out;
}

}  // namespace

bool StoreLife::Open() {
  packs_.clear();
  readers_.clear();
  store_.reset();
  const auto save = [this](const Inventory& inventory, bool sync) {
    saved_ = inventory;
    synced_ = sync ? inventory : synced_;
    return Ok();
  };
  Result<std::unique_ptr<ObjectStore>> store =
      ObjectStore::Open(root_, git::ObjectFormat::kSha1, files_, children_, random_, options_,
                        {.inventory = saved_, .save = save});
  if (!store) {
    return false;
  }
  store_ = *std::move(store);
  if (!store_->BeginRedo(Lsn{durable_})) {
    return false;
  }
  std::vector<NamedPack> named;
  for (std::size_t i = durable_; i < log_.size(); ++i) {
    named.push_back({log_[i].record.digest, Lsn{i + 1}});
    if (i < applied_ && !Installed(i, nullptr)) {
      return false;
    }
  }
  return store_->DropStagedExcept(named).has_value();
}

bool StoreLife::Receive(const SentPack& sent) {
  const std::unique_ptr<PackReceiver> receiver = store_->NewReceiver();
  if (!receiver->Write(sent.bytes)) {
    return false;
  }
  Result<std::unique_ptr<QuarantinedPack>> pack = receiver->Finish();
  if (!pack) {
    error_ = pack.error().ToString();
    return false;
  }
  packs_.push_back(*std::move(pack));
  return true;
}

bool StoreLife::Append(const SentPack& sent) {
  log_.push_back({.record = packs_.back()->record(), .tip = sent.tip});
  return true;
}

bool StoreLife::Apply() {
  std::unique_ptr<QuarantinedPack> local;
  if (!packs_.empty()) {
    local = std::move(packs_.front());
    packs_.erase(packs_.begin());
  }
  if (!Installed(applied_, std::move(local))) {
    return false;
  }
  ++applied_;
  return true;
}

bool StoreLife::ApplyAll() {
  while (applied_ < log_.size()) {
    if (!Apply()) {
      return false;
    }
  }
  return true;
}

bool StoreLife::Sync() {
  const std::size_t applied = applied_;
  if (!store_->Flush() || !files_.SyncFileSystem(root_)) {
    return false;
  }
  durable_ = applied;
  synced_ = saved_;
  return true;
}

bool StoreLife::BeginRead() {
  Result<ObjectStore::GitHold> hold = store_->PrepareForGit();
  if (!hold) {
    return false;
  }
  readers_.push_back({.hold = *std::move(hold), .files = Names("objects/pack")});
  return true;
}

void StoreLife::EndRead() {
  if (readers_.empty()) {
    return;
  }
  const std::vector<std::string> present = Names("objects/pack");
  for (const std::string& name : readers_.front().files) {
    const bool is_pack = name.ends_with(".pack") || name.ends_with(".idx");
    EXPECT_TRUE(!is_pack || std::ranges::binary_search(present, name)) << name;
  }
  readers_.pop_front();
}

bool StoreLife::Repack(bool everything) {
  std::vector<git::ObjectId> tips;
  tips.reserve(applied_);
  for (std::size_t i = 0; i < applied_; ++i) {
    tips.push_back(log_[i].tip);
  }
  const Result<RepackReport> done = store_->Repack({.durable = Lsn{durable_},
                                                    .durable_here = Lsn{durable_},
                                                    .tips = std::move(tips),
                                                    .everything = everything});
  error_ = done ? "" : done.error().ToString();
  if (done) {
    CheckIndexedPacks();
  }
  return done.has_value();
}

// A git process fails if the index over all packs names one that is gone.
void StoreLife::CheckIndexedPacks() const {
  const std::vector<std::string> present = Names("objects/pack");
  for (const std::string& pack :
       internal::ReadMultiPackIndex(posix_, root_ + "/objects/pack").packs) {
    EXPECT_TRUE(std::ranges::binary_search(present, pack + ".pack")) << pack;
  }
}

bool StoreLife::Installed(std::size_t entry, std::unique_ptr<QuarantinedPack> local) {
  const Status installed = store_->Install(Lsn{entry + 1}, log_[entry].record, std::move(local));
  error_ = installed ? "" : installed.error().ToString();
  return installed.has_value();
}

bool StoreLife::IsLogged(const SentPack& sent) const {
  return std::ranges::any_of(log_, [&sent](const Entry& entry) { return entry.tip == sent.tip; });
}

void StoreLife::CutPower(std::size_t names_kept, env::PowerCutFiles::Bytes unsynced_bytes) {
  packs_.clear();
  readers_.clear();
  store_.reset();
  files_.CutPower(names_kept, unsynced_bytes);
  saved_ = synced_ = names_kept % 2 == 0 ? saved_ : synced_;
}

void StoreLife::CheckIntact(const std::vector<SentPack>& all) {
  ASSERT_TRUE(Open()) << error_;
  const Status complete = store_->CompareInventory();
  EXPECT_TRUE(complete) << "a crash looks like a loss: " << complete.error().message();
  ASSERT_TRUE(ApplyAll()) << error_;
  for (const SentPack& sent : all) {
    EXPECT_EQ(store_->Contains(sent.tip).value(), IsLogged(sent));
    for (const git::ObjectId& id : sent.objects) {
      const Result<git::Object> object = ReadObject(*store_, id);
      EXPECT_TRUE(object || !IsLogged(sent)) << object.error().ToString();
    }
  }
  EXPECT_EQ(Names("staged"), (std::vector<std::string>{}));
  EXPECT_EQ(Names("incoming"), (std::vector<std::string>{}));
  CheckPackFiles();
}

// Each pack has its index, and no file of another kind is left.
void StoreLife::CheckPackFiles() const {
  std::map<std::string, std::set<std::string>> suffixes;
  for (const std::string& name : Names("objects/pack")) {
    if (!name.starts_with("multi-pack-index")) {
      suffixes[name.substr(0, name.find('.'))].insert(name.substr(name.find('.')));
    }
  }
  for (const auto& [pack, present] : suffixes) {
    EXPECT_EQ(present, (std::set<std::string>{".idx", ".pack"})) << pack;
  }
}

void StoreLife::CheckExactly(const std::vector<SentPack>& all) {
  CheckIntact(all);
  ASSERT_FALSE(::testing::Test::HasFailure());
  ASSERT_TRUE(store_->PrepareForGit());
  git::GitRepo repo(git::ObjectFormat::kSha1);
  const std::string objects = store_->objects_directory();
  EXPECT_EQ(ObjectsIn(repo, objects), ObjectsOfTheLog(repo, all));
  const git::GitOutcome sound =
      repo.RunOver(objects, {"fsck", "--strict", "--full", "--no-progress"});
  EXPECT_EQ(sound.status, 0) << sound.err << sound.out;
}

std::vector<std::string> StoreLife::Names(const std::string& part) const {
  return NamesBelow(root_ + "/" + part);
}

// As a store has them that never met a crash.
std::string StoreLife::ObjectsOfTheLog(git::GitRepo& repo, const std::vector<SentPack>& all) {
  const env::TemporaryFolder folder;
  const auto store = ObjectStore::Open(folder.path() + "/1", git::ObjectFormat::kSha1, posix_,
                                       children_, random_, {})
                         .value();
  Lsn entry;
  for (const SentPack& sent : all) {
    if (!IsLogged(sent)) {
      continue;
    }
    const std::unique_ptr<PackReceiver> receiver = store->NewReceiver();
    EXPECT_TRUE(receiver->Write(sent.bytes));
    std::unique_ptr<QuarantinedPack> pack = receiver->Finish().value();
    EXPECT_TRUE(pack->Persist());
    const PackRecord record = pack->record();
    entry = entry.Next();
    EXPECT_TRUE(store->Install(entry, record, std::move(pack)));
  }
  EXPECT_TRUE(store->PrepareForGit());
  return ObjectsIn(repo, store->objects_directory());
}

}  // namespace quorate::objects
