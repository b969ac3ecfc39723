// ObjectStoreFixture gives tests an object store on a real disk. The test parameter is the repository's object format.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/fault_point.h"
#include "base/testing/prng.h"
#include "env/posix/child.h"
#include "env/posix/file_system.h"
#include "env/random.h"
#include "git/testing/git_repo.h"
#include "git/testing/pack_builder.h"
#include "objects/object_store.h"

namespace quorate::objects {

class SharedRandom final : public env::Random {
 public:
  std::uint64_t Next() override {
    const std::lock_guard lock(mutex_);
    return prng_.Next();
  }

 private:
  std::mutex mutex_;
  Prng prng_{1};
};

class ObjectStoreFixture : public ::testing::TestWithParam<git::ObjectFormat> {
 public:
  ~ObjectStoreFixture() override { static_cast<void>(ArmFaultPoints("")); }

 protected:
  ObjectStoreFixture() { Reopen(); }

  std::string root() const { return directory_.path() + "/1"; }

  // Closes and opens the store, as a node does.
  void Reopen() {
    receiver_.reset();  // The receiver uses the store.
    if (store_ != nullptr) {
      EXPECT_TRUE(store_->Flush());
    }
    store_.reset();
    store_ =
        ObjectStore::Open(root(), GetParam(), files_, children_, random_, options_, owner_).value();
  }

  // Feeds a pack in pieces of `piece` bytes, and finishes it.
  Result<std::unique_ptr<QuarantinedPack>> Receive(std::string_view pack, std::size_t piece = 700) {
    receiver_ = store_->NewReceiver();
    for (std::size_t at = 0; at < pack.size(); at += piece) {
      QUORATE_TRY(receiver_->Write(pack.substr(at, piece)));
    }
    return receiver_->Finish();
  }
  std::string Refusal(std::string_view pack) {
    const Result<std::unique_ptr<QuarantinedPack>> received = Receive(pack);
    std::string message = received ? "none"
                                   : std::string(CodeName(received.error().code())) + ": " +
                                         received.error().message();
    receiver_.reset();
    return message;
  }
  // Installs the pack as the next entry of the log.
  Status Install(const PackRecord& record, std::unique_ptr<QuarantinedPack> local) {
    newest_ = newest_.Next();
    return store_->Install(newest_, record, std::move(local));
  }
  PackRecord Install(std::string_view pack) {
    std::unique_ptr<QuarantinedPack> quarantined = Receive(pack).value();
    receiver_.reset();
    EXPECT_TRUE(quarantined->Persist());
    PackRecord record = quarantined->record();
    const Status installed = Install(record, std::move(quarantined));
    EXPECT_TRUE(installed) << installed.error().ToString();
    return record;
  }

  bool Has(const git::ObjectId& id) { return store_->Contains(id).value(); }
  // Lists the regular files below the root, except those of the empty repository in which `git` processes run.
  std::vector<std::string> Files() const {
    std::vector<std::string> names;
    if (!std::filesystem::exists(root())) {
      return names;
    }
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root())) {
      const std::string name = std::filesystem::relative(entry.path(), root()).string();
      if (entry.is_regular_file() && !name.starts_with("git/")) {
        names.push_back(name);
      }
    }
    std::ranges::sort(names);
    return names;
  }
  bool NothingIsLeft() const {
    const std::string incoming = root() + "/incoming";
    return Files().empty() &&
           (!std::filesystem::exists(incoming) || std::filesystem::is_empty(incoming));
  }
  std::size_t Packs() const {
    const std::vector<std::string> names = Files();
    return static_cast<std::size_t>(
        std::ranges::count_if(names, [](const std::string& n) { return n.ends_with(".pack"); }));
  }

  // Expects that `git fsck` finds all objects that `tips` reach, and no error.
  void ExpectSound(const std::vector<git::ObjectId>& tips) {
    const Result<ObjectStore::GitHold> hold = store_->PrepareForGit();
    ASSERT_TRUE(hold) << hold.error().ToString();
    git::GitRepo repo(GetParam());
    std::vector<std::string> arguments = {"fsck", "--strict", "--full", "--no-progress"};
    for (const git::ObjectId& tip : tips) {
      arguments.push_back(tip.ToHex());
    }
    const git::GitOutcome outcome = repo.RunOver(store_->objects_directory(), arguments);
    EXPECT_EQ(outcome.status, 0) << outcome.err << outcome.out;
  }

  git::SmallPush Small(std::string_view text, const std::vector<git::ObjectId>& parents = {}) {
    return git::MakeSmallPush(GetParam(), text, parents);
  }
  // Returns a pack with one commit, whose tree has `files` incompressible blobs of about `file_bytes` each.
  std::string Large(int files, std::size_t file_bytes, git::ObjectId* commit = nullptr) {
    git::PackBuilder builder(GetParam());
    std::vector<git::TreeItem> items;
    Prng prng(77);
    for (int i = 0; i < files; ++i) {
      std::string content(file_bytes, '\0');
      std::ranges::generate(content, [&prng] { return static_cast<char>(prng.Next()); });
      std::string name = std::to_string(i + 100000);
      items.push_back({"100644", name, builder.Blob(content + name)});
    }
    const git::ObjectId id = builder.Commit({.tree = builder.Tree(items), .parents = {}});
    if (commit != nullptr) {
      *commit = id;
    }
    return builder.Finish();
  }

  git::TemporaryDirectory directory_;
  env::PosixFileSystem files_;
  env::PosixChildLauncher children_;
  SharedRandom random_;
  ObjectStoreOptions options_;
  StoreOwner owner_;
  std::unique_ptr<ObjectStore> store_;
  Lsn newest_;  // The newest log entry that was installed.
  std::unique_ptr<PackReceiver> receiver_;
};

inline const auto kBothFormats =
    ::testing::Values(git::ObjectFormat::kSha1, git::ObjectFormat::kSha256);

inline std::string NameOfFormat(const ::testing::TestParamInfo<git::ObjectFormat>& test) {
  return std::string(git::FormatName(test.param));
}

}  // namespace quorate::objects
