// A single node with a folder as its bucket. No job runs, so a test takes each step itself.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "objects/lfs_store.h"
#include "offload/census.h"
#include "offload/collector.h"
#include "offload/parts.h"
#include "offload/purge.h"
#include "offload/records.h"
#include "offload/testing/failing_folder.h"
#include "txn/commit_lfs_files.h"
#include "txn/run_transaction.h"

namespace quorate::offload {

class BucketFixture : public ::testing::Test {
 protected:
  using Handle = std::shared_ptr<cluster::Repository>;

  void SetUp() override {
    std::filesystem::create_directory(options_.place.target);
    ASSERT_TRUE(world_.Open());
    Start();
    ASSERT_TRUE(parts_->ownership.Establish());
    ASSERT_TRUE(parts_->rivals.Watch());
    art_ = world_.Create("art").value();
  }
  void TearDown() override { Stop(); }

  void Start() {
    const Deps deps{.node = *world_.node,
                    .files = bucket_,
                    .jobs = pool_,
                    .fetches = pool_,
                    .clock = world_.clock,
                    .logger = world_.logger,
                    .metrics = world_.metrics};
    parts_ = Parts::Open(options_, deps, holds_, {}).value();
    AnswerWith(*world_.node, [this](const Question& question) {
      return Answer{.held = holds_.List(),
                    .replicas = ReadReplicas(*world_.node, world_.clock, question)};
    });
    ASSERT_TRUE(parts_->place.AwaitMeta());
  }
  void Stop() {
    art_.reset();
    world_.node->Stop();
    parts_.reset();
    world_.node.reset();
  }

  static void Upload(cluster::Repository& repository, const std::string& bytes) {
    const auto receiver = repository.objects().lfs().NewReceiver(Sha256(bytes), bytes.size());
    ASSERT_TRUE(receiver->Write(bytes));
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.push_back(receiver->Finish().value());
    ASSERT_TRUE(txn::CommitLfsFiles(repository.transactions(), repository.id(), std::move(files),
                                    "ann", 1));
  }
  static void Remove(cluster::Repository& repository, const std::string& bytes) {
    ASSERT_TRUE(txn::RunTransaction(repository.transactions(), {}, [&](txn::Transaction& change) {
      return txn::StageLfsRemoval(change, Sha256(bytes));
    }));
  }
  static txn::LfsFile RecordOf(cluster::Repository& repository, const std::string& bytes) {
    return txn::FindLfsFile(txn::AwaitSnapshot(repository.transactions()).value(), Sha256(bytes))
        .value()
        .value_or(txn::LfsFile());
  }
  static archive::ProduceBytes Give(const std::string& bytes) {
    return [bytes](const Append& append) { return append(bytes); };
  }

  Status Move(const cluster::Repository& repository) {
    return parts_->mover.Process(repository.partition(), [] { return false; });
  }
  void UploadAndMove(cluster::Repository& repository, const std::string& bytes) {
    Upload(repository, bytes);
    ASSERT_TRUE(Move(repository));
    ASSERT_TRUE(RecordOf(repository, bytes).is_in_bucket());
  }
  Status CollectAfter(std::chrono::hours time) {
    world_.PassTo(passed_ += time);
    return Collect(parts_->place, parts_->ownership, parts_->rivals, parts_->repairs);
  }
  Status SetKey(const std::string& key, const std::optional<std::string>& value) {
    KeyBatch batch(world_.node->meta(), {});
    QUORATE_TRY(batch.Set(key, value));
    return batch.Flush();
  }
  std::size_t CountDamaged() const { return ReadDamage(parts_->place.AwaitMeta().value())->size(); }
  std::string PathOf(const std::string& bytes, std::uint32_t copy = 1) const {
    return options_.place.target + "/" +
           parts_->files.CopyOf({.id = Sha256(bytes), .copy = copy}).path();
  }
  bool BucketHas(const std::string& bytes, std::uint32_t copy = 1) {
    const Result<std::string> stored = world_.files.ReadFile(PathOf(bytes, copy));
    return stored && *stored == bytes;
  }
  // Returns whether the bytes are where the repository's keys say.
  bool Keeps(cluster::Repository& repository, const std::string& bytes) {
    const txn::LfsFile file = RecordOf(repository, bytes);
    return file.is_in_bucket() ? BucketHas(bytes, file.copy)
                               : file.size > 0 && repository.objects().lfs().Check(
                                                      file.id, [](std::size_t) { return Ok(); });
  }

  const env::TemporaryFolder folder_;
  Options options_{.place = {.target = folder_.path() + "/bucket"}, .cache_bytes = 64 << 20};
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kRaft};
  // Every call fails after so many. The first of those may still take effect.
  static constexpr int kNever = 1 << 30;
  std::atomic<int> calls_left_ = kNever;
  bool takes_effect_ = false;
  FailingFolder bucket_{
      world_.files, options_.place.target, [this] {
        using enum FailingFolder::Fault;
        const int left = calls_left_--;
        return left > 0 ? kNone : left == 0 && takes_effect_ ? kAfterEffect : kBeforeEffect;
      }};
  env::ThreadPool pool_{{.name = "lfs", .threads = 2}};
  Holds holds_;
  std::unique_ptr<Parts> parts_;
  Handle art_;
  std::chrono::hours passed_{0};
};

}  // namespace quorate::offload
