// A node with the repository "a", its archive, and the folder into which either is exported.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "archive/testing/archive_fixture.h"
#include "base/mutex.h"
#include "cluster/meta/catalog.h"
#include "exporter/archive_export.h"
#include "exporter/node_export.h"
#include "git/command.h"
#include "git/testing/pack_builder.h"
#include "objects/lfs_store.h"
#include "txn/commit_lfs_files.h"

namespace quorate::exporter {

class ExportFixture : public archive::OneRepositoryFixture, public Reporter {
 protected:
  using Outcomes = std::map<std::string, Outcome>;
  using Refs = std::map<std::string, git::ObjectId>;

  ExportFixture() {
    world_.options.sync_interval = std::chrono::hours(1);
  }  // Logs keep their entries.

  void OnCount(std::size_t repositories) override { count_ = repositories; }
  void OnStep(std::string_view /*step*/) override {}
  void OnWarning(const std::string& text) override {
    EXPECT_TRUE(expects_warnings_) << text;
    warnings_.push_back(text);
  }
  void OnDamage(const std::string& text) override { damage_.push_back(text); }
  void OnRepository(const Report& report) override {
    const MutexLock lock(mutex_);
    EXPECT_TRUE(reports_.emplace(report.name, report).second);
  }

  Result<Outcomes> TryNode(const std::string& path, const std::string& only = "") {
    damage_.clear();
    StoppedData data;
    QUORATE_TRY(data.Open(path, *this));
    return Fill(data.ListFolders(),
                [&](Destination& to) { return ExportNode(data, only, to, env_); });
  }
  Outcomes FromNode(const std::string& path, const std::string& only = "") {
    return Expect(TryNode(path, only));
  }
  Outcomes FromSetAside(const std::string& path) {
    StoppedData data;
    EXPECT_TRUE(data.Open(path, *this));
    return Expect(Fill(data.ListFolders(),
                       [&](Destination& to) { return ExportSetAside(data, "", to, env_); }));
  }
  Outcomes FromArchive(ArchiveExportOptions options = {}) {
    options.open_node = [this](const std::string& data) -> Result<std::shared_ptr<cluster::Node>> {
      ++scratch_nodes_;
      const auto world = std::make_shared<cluster::World>(data, cluster::LogMode::kRaft, 4);
      world->launcher = &launcher_;
      QUORATE_TRY(world->Open());
      return std::shared_ptr<cluster::Node>(world, world->node.get());
    };
    const archive::Contents contents = archive::ReadContents(files_, options.until).value();
    return Expect(Fill({target_}, [&](Destination& to) {
      return ExportArchive(files_, contents, options, to, env_);
    }));
  }

  // The node answers a creation or deletion before the catalog has applied it, and a stop does not wait for that.
  bool HasAppliedCatalog() {
    const auto records = cluster::ReadCatalog(txn::AwaitSnapshot(world_.node->meta()).value());
    return std::ranges::all_of(records.value(), [](const auto& named) {
      return named.second.state == cluster::CatalogRecord::State::kReady;
    });
  }

  // Restarts the node, and returns a copy of its data directory from in between. The catalog of the copy has no tail.
  std::string CopyData() {
    std::string copy = folder_.path() + "/copy-" + std::to_string(++restores_);
    EXPECT_TRUE(world_.node == nullptr || Eventually([this] { return HasAppliedCatalog(); }));
    repository_.reset();
    world_.Close();
    std::filesystem::copy(world_.options.data_directory, copy,
                          std::filesystem::copy_options::recursive);
    EXPECT_TRUE(world_.Open());
    repository_ = world_.Find("a").value();
    return copy;
  }

  Sha256Digest Upload(const std::string& bytes) {
    const auto receiver = repository_->objects().lfs().NewReceiver(Sha256(bytes), bytes.size());
    EXPECT_TRUE(receiver->Write(bytes));
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.push_back(receiver->Finish().value());
    EXPECT_TRUE(txn::CommitLfsFiles(repository_->transactions(), repository_->id(),
                                    std::move(files), "ann", Now()));
    EXPECT_TRUE(txn::AwaitSnapshot(repository_->transactions()));
    return Sha256(bytes);
  }
  static void PushPack(cluster::Repository& repository, const std::string& bytes,
                       const git::ObjectId& tip) {
    const auto receiver = repository.objects().NewReceiver();
    EXPECT_TRUE(receiver->Write(bytes));
    std::unique_ptr<objects::QuarantinedPack> pack = receiver->Finish().value();
    EXPECT_TRUE(pack->Persist());
    Commit(repository, [&](txn::Transaction& transaction) -> Status {
      QUORATE_TRY(transaction.StagePack(repository.id(), std::move(pack)));
      return transaction.StageRef(Move(repository, kMain, tip));
    });
  }
  // One push of successive commits, the oldest first. Each has one new file, from the third on as a delta.
  struct Chain {
    Ids commits{};
    Ids trees{};
    Ids blobs{};
  };
  static Chain PushChain(cluster::Repository& repository, int length) {
    git::PackBuilder pack;
    Chain chain;
    for (int i = 0; i < length; ++i) {
      const std::string text = std::string(50, 'x') + std::to_string(i);
      chain.blobs.push_back(i < 2 ? pack.Blob(text) : pack.OffsetDelta(chain.blobs.back(), text));
      chain.trees.push_back(pack.Tree({{"100644", "file", chain.blobs.back()}}));
      chain.commits.push_back(pack.Commit(
          {.tree = chain.trees.back(), .parents = i == 0 ? Ids() : Ids{chain.commits.back()}}));
    }
    PushPack(repository, pack.Finish(), chain.commits.back());
    return chain;
  }
  static git::ObjectId BlobOf(const std::string& content) {
    return git::MakeSmallPush(git::ObjectFormat::kSha1, content).blob;
  }

  // `folder` is below to_. The output, or nothing if Git fails.
  std::optional<std::string> Git(const std::string& folder, std::vector<std::string> words) {
    const auto child =
        launcher_.Launch(git::MakeCommand(std::move(words), {"GIT_DIR=" + to_ + "/" + folder}))
            .value();
    std::string output;
    for (std::string piece; !(piece = child->ReadStdout(4096).value()).empty();) {
      output += piece;
    }
    return child->Wait().value() == 0 ? std::optional(output) : std::nullopt;
  }
  bool Has(const std::string& folder, const git::ObjectId& id) {
    return Git(folder, {"cat-file", "--batch-all-objects", "--batch-check"})
               .value()
               .find(id.ToHex()) != std::string::npos;
  }
  Ids Lacking(const std::string& folder, const Chain& chain) {
    const std::string listed =
        Git(folder, {"cat-file", "--batch-all-objects", "--batch-check"}).value();
    Ids lacking;
    for (const Ids& ids : {chain.commits, chain.trees, chain.blobs}) {
      std::ranges::copy_if(ids, std::back_inserter(lacking), [&listed](const git::ObjectId& id) {
        return !listed.contains(id.ToHex());
      });
    }
    return lacking;
  }
  // Git finds these references, all their objects, and no others.
  void ExpectRefs(const std::string& folder, const Refs& refs) {
    std::string lines;
    for (const auto& [name, id] : refs) {
      lines += name + " " + id.ToHex() + "\n";
    }
    EXPECT_EQ(Git(folder, {"for-each-ref", "--format=%(refname) %(objectname)"}), lines);
    EXPECT_EQ(Git(folder, {"fsck", "--strict", "--unreachable"}), "");
  }
  std::vector<std::string> Listing() {
    std::vector<std::string> names = world_.files.List(to_).value();
    std::erase(names, ".quorate%names");
    return names;
  }
  static auto Mentions(const std::string& text) {
    return testing::Contains(testing::HasSubstr(text));
  }

  std::string to_ = folder_.path() + "/out";
  env::FullDisk disk_{world_.files};
  ScratchFileSystem scratch_files_;
  const ExportEnv env_{.files = disk_,
                       .scratch_files = scratch_files_,
                       .children = launcher_,
                       .random = world_.random,
                       .reporter = *this};
  std::map<std::string, Report> reports_;  // Of the last run.
  std::vector<std::string> damage_;
  bool expects_warnings_ = false;
  std::vector<std::string> warnings_;
  int scratch_nodes_ = 0;

 private:
  static Outcomes Expect(const Result<Outcomes>& outcomes) {
    EXPECT_TRUE(outcomes) << outcomes.error().ToString();
    return outcomes ? *outcomes : Outcomes();
  }
  Result<Outcomes> Fill(const std::vector<std::string>& sources,
                        const std::function<Status(Destination&)>& run) {
    reports_.clear();
    const auto destination = QUORATE_TRY(Destination::Open(to_, sources, env_));
    QUORATE_TRY(destination->Close(run(*destination)));
    EXPECT_EQ(reports_.size(), count_);
    Outcomes outcomes;
    for (const auto& [name, report] : reports_) {
      outcomes[name] = report.outcome;
    }
    return outcomes;
  }

  Mutex mutex_;
  std::size_t count_ = 0;
};

}  // namespace quorate::exporter
