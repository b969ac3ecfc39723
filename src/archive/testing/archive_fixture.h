// A single node with an archiver, and a second one into which its archive is restored.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/contents/positions.h"
#include "archive/restore/check_files.h"
#include "archive/restore/server_restore.h"
#include "archive/storage/folder.h"
#include "archive/write/archiver.h"
#include "base/testing/eventually.h"
#include "cluster/testing/world.h"
#include "env/posix/child.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::archive {

class ArchiveFixture : public ::testing::Test {
 protected:
  using Handle = std::shared_ptr<cluster::Repository>;
  using Ids = std::vector<git::ObjectId>;
  static constexpr const char* kMain = "refs/heads/main";

  void SetUp() override {
    world_.launcher = &launcher_;
    std::filesystem::create_directory(target_);
    ASSERT_TRUE(world_.Open());
  }
  void TearDown() override {
    if (archiver_) {
      archiver_->Stop();
    }
    world_.Close();
  }

  static Archiver::Deps DepsOf(cluster::World& world, env::StrandPool& pool) {
    return {.node = *world.node,
            .pool = pool,
            .timers = world.timers,
            .clock = world.clock,
            .random = world.random,
            .logger = world.logger,
            .metrics = world.metrics};
  }
  void Start(std::chrono::seconds keep = {}, env::FileSystem* files = nullptr) {
    world_.wall.Start();  // A new process does not know that the clock was set.
    // It has also begun a term with an entry. Manifests of one entry are ordered by their times, which may be wrong.
    EXPECT_TRUE(CommitKeys(world_.node->meta(), {{"test/starts", std::to_string(++starts_)}}, {}));
    EXPECT_TRUE(txn::AwaitSnapshot(world_.node->meta(), {}));
    Archiver::Deps deps = DepsOf(world_, pool_);
    deps.restore_test = NewRestoreTestRunner();
    deps.cancelled = std::exchange(next_stop_, std::stop_source());
    archiver_.emplace(
        ArchiveFiles(std::make_unique<Folder>(target_, files != nullptr ? *files : world_.files)),
        keep, deps);
    archiver_->Start();
  }
  // A planned stop of the archiver.
  void Finish() {
    EXPECT_TRUE(archiver_->Finish(std::chrono::minutes(2)));
    archiver_->Stop();
    world_.node->archive_link().Set({});
  }
  void ArchiveAll(std::chrono::seconds keep = {}) {
    Start(keep);
    Finish();
  }

  // The manifest that a running archiver writes each hour. Expiry counts the retention time up to it.
  void WriteHeartbeat() {
    ManifestFileName name = ListManifestFiles(files_)->back();
    ManifestFile file = ReadManifestFile(files_, name).value();
    file.changes.clear();
    file.begins_term = 0;
    file.follows = {.name = name.ToString(), .digest = name.digest};
    if (file.progress) {
      file.progress->running_time = world_.node->metadata().running_time.Stamp().value();
    }
    name.unix_micros = Now();
    name.all = false;
    EXPECT_TRUE(WriteManifestFile(files_, name, file));
  }

  // As after a start from a snapshot of the disk: `later` happens, is archived, and is then lost.
  void RollBack(const std::function<void()>& later) {
    const std::string data = world_.options.data_directory;
    world_.Close();
    std::filesystem::copy(data, data + ".copy", std::filesystem::copy_options::recursive);
    ASSERT_TRUE(world_.Open());
    later();
    ArchiveAll();
    world_.Close();
    std::filesystem::remove_all(data);
    std::filesystem::rename(data + ".copy", data);
    ASSERT_TRUE(world_.Open());
  }
  bool Fails(const std::string& text) {
    return Eventually([&] {
      return std::ranges::any_of(archiver_->Describe().failing,
                                 [&](const auto& one) { return one.second.contains(text); });
    });
  }

  // Moves a reference to a new commit, and returns that.
  static git::ObjectId Push(cluster::Repository& repository, const std::string& content,
                            const Ids& parents = {}, const std::string& ref = kMain) {
    const git::SmallPush push = git::MakeSmallPush(repository.format(), content, parents);
    const auto receiver = repository.objects().NewReceiver();
    EXPECT_TRUE(receiver->Write(push.pack));
    std::unique_ptr<objects::QuarantinedPack> pack = receiver->Finish().value();
    EXPECT_TRUE(pack->Persist());
    Commit(repository, [&](txn::Transaction& transaction) -> Status {
      QUORATE_TRY(transaction.StagePack(repository.id(), std::move(pack)));
      return transaction.StageRef(Move(repository, ref, push.commit));
    });
    return push.commit;
  }
  static txn::RefUpdate Move(const cluster::Repository& repository, const std::string& ref,
                             const git::ObjectId& id) {
    return {.repository = repository.id(),
            .name = ref,
            .expected = std::nullopt,
            .value = txn::RefValue{.id = id, .peeled = std::nullopt, .symref = {}}};
  }
  static void Commit(cluster::Repository& repository,
                     const std::function<Status(txn::Transaction&)>& stage) {
    txn::Transaction transaction = repository.transactions().Begin({}).value();
    EXPECT_TRUE(stage(transaction));
    EXPECT_TRUE(txn::AwaitCommit(repository.transactions(), std::move(transaction)));
    EXPECT_TRUE(txn::AwaitSnapshot(repository.transactions()));
  }
  Handle Fork(const std::string& from, const std::string& to, const git::ObjectId& main) {
    const auto stage = [&](const txn::Snapshot&, const Handle& fork,
                           txn::Transaction& transaction) {
      return transaction.StageRef(Move(*fork, kMain, main));
    };
    EXPECT_TRUE(world_.node->repositories().Fork(
        {.from = from, .to = to, .actor = "ann", .stage_refs = stage}));
    return world_.Find(to).value();
  }

  // Into a new node, restored_. Returns the result of each repository.
  std::map<std::string, Restored> Restore(const Until& until = {}) {
    restored_.reset();
    restored_.emplace(folder_.path() + "/restored-" + std::to_string(++restores_),
                      cluster::LogMode::kRaft, 4);
    restored_->launcher = &launcher_;
    EXPECT_TRUE(restored_->Open());
    return RestoreAgain(files_, until).value();
  }
  Result<std::map<std::string, Restored>> RestoreAgain(const ArchiveFiles& files,
                                                       const Until& until = {}) {
    std::map<std::string, Restored> results;
    const Contents contents = QUORATE_TRY(ReadContents(files, until));
    QUORATE_TRY(RestoreRepositories(
        files, contents, {.until = until, .with_consumers = true}, *Restoration().node,
        [&results](const ArchivedRepository& archived, const Restored& one) {
          results[archived.name] = one;
        }));
    return results;
  }
  cluster::World& Restoration() { return restored_.value(); }
  std::optional<git::ObjectId> RestoredMain(const std::string& name) {
    const Handle repository = Restoration().Find(name).value();
    const auto main =
        txn::AwaitSnapshot(repository->transactions())->FindRef(repository->id(), kMain).value();
    return main ? std::optional(main->id) : std::nullopt;
  }
  bool RestoredHas(const std::string& name, const git::ObjectId& id) {
    return Restoration().Find(name).value()->objects().Contains(id).value();
  }

  // Runs restore tests in this process. Opening a node takes longer than a test, so the calls of
  // one runner share it.
  RestoreTestRunner NewRestoreTestRunner() {
    const std::string data = folder_.path() + "/scratch-" + std::to_string(++restores_);
    return [this, data, scratch = std::shared_ptr<cluster::World>()](
               const RestoreTestRequest& request) mutable -> Result<RestoreTestReport> {
      if (scratch == nullptr) {
        scratch = std::make_shared<cluster::World>(data, cluster::LogMode::kRaft, 4);
        scratch->launcher = &launcher_;
        QUORATE_TRY(scratch->Open());
      }
      Result<RestoreTestReport> report =
          RunRestoreTest(files_, RestoreTestRequest::Decode(request.Encode()).value(),
                         *scratch->node, [](std::size_t) { return Ok(); });
      EXPECT_TRUE(scratch->Delete(request.repository.name));
      return report;
    };
  }
  // Replaces a segment by one that a faulty writer could have written: all its checksums are right.
  void Rewrite(PartitionId partition, const std::string& path,
               const std::function<void(Segment&)>& change) {
    SegmentName name = SegmentName::Parse(path.substr(FolderOf(partition).size())).value();
    Segment segment = ReadSegment(files_, partition, name).value().segment;
    change(segment);
    name.tag = DigestOfFile(segment.Encode());
    ASSERT_TRUE(files_.Remove(path));
    ASSERT_TRUE(files_.Write(FolderOf(partition) + name.ToString(), segment.Encode()));
  }

  // Returns the findings of CheckFiles(), as "needed: ..." or "spare: ...".
  std::vector<std::string> FindDamage() const {
    std::vector<std::string> found;
    EXPECT_TRUE(CheckFiles(
        files_, ReadContents(files_, {}).value(), {}, {}, [&found](const FileDamage& damage) {
          found.push_back((damage.is_needed ? "needed: " : "spare: ") + damage.message);
        }));
    return found;
  }
  // The paths of a partition's files, in the order of names.
  std::vector<std::string> FilesOf(PartitionId partition, std::string_view ending) const {
    std::vector<std::string> paths;
    const std::vector<ListedFile> listed = files_.List(FolderOf(partition)).value();
    for (const ListedFile& file : listed) {
      if (file.name.ends_with(ending)) {
        paths.push_back(FolderOf(partition) + file.name);
      }
    }
    return paths;
  }
  std::int64_t Now() const { return world_.clock.WallUnix().count(); }

  const env::TemporaryFolder folder_;
  std::string target_ = folder_.path() + "/archive";
  env::PosixChildLauncher launcher_;
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kRaft};
  ArchiveFiles files_{std::make_unique<Folder>(target_, world_.files)};
  env::ThreadPool pool_{{.name = "archive", .threads = Archiver::kThreads}};
  std::stop_source next_stop_;  // The next Start() gives this source to the archiver.
  std::optional<Archiver> archiver_;
  std::optional<cluster::World> restored_;
  int restores_ = 0;
  int starts_ = 0;
};

// The node has the repository "a".
class OneRepositoryFixture : public ArchiveFixture {
 protected:
  void SetUp() override {
    ArchiveFixture::SetUp();
    repository_ = world_.Create("a").value();
  }
  void TearDown() override {
    repository_.reset();
    ArchiveFixture::TearDown();
  }

  Handle repository_;
};

}  // namespace quorate::archive
