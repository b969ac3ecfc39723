#include "offload/lfs_bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "offload/census.h"
#include "offload/purge.h"
#include "offload/records.h"
#include "txn/lfs_history.h"

namespace quorate::offload {
namespace {

constexpr const char* kNoTarget = "lfs.target is not set";

void AddTally(const Tally& one, Tally& sum) {
  sum.files_in_bucket += one.files_in_bucket;
  sum.bytes_in_bucket += one.bytes_in_bucket;
  sum.files_on_disks += one.files_on_disks;
  sum.bytes_on_disks += one.bytes_on_disks;
}

}  // namespace

LfsBucket::LfsBucket(Options options, const Deps& deps)
    : options_(std::move(options)),
      deps_(deps),
      tasks_(deps.node.TasksOn(deps.jobs)),
      without_target_(tasks_) {
}

Result<std::unique_ptr<LfsBucket>> LfsBucket::Start(Options options, const Deps& deps) {
  std::unique_ptr<LfsBucket> bucket(new LfsBucket(std::move(options), deps));
  if (bucket->target().empty()) {
    bucket->without_target_.Add("review_lfs_bucket",
                                {.period = std::chrono::minutes(1), .first = {}},
                                std::bind_front(&LfsBucket::ReviewMissingTarget, bucket.get()));
    bucket->without_target_.Start();
  } else {
    bucket->parts_ = QUORATE_TRY(
        Parts::Open(bucket->options_, deps, bucket->holds_, bucket->cancelled_.get_token()));
    bucket->jobs_ = std::make_unique<Jobs>(*bucket->parts_, bucket->tasks_);
  }
  AnswerWith(deps.node, std::bind_front(&LfsBucket::AnswerQuestion, bucket.get()));
  return bucket;
}

void LfsBucket::Stop() {
  Cancel();
  if (jobs_ != nullptr) {
    jobs_->Stop();
  } else {
    without_target_.Stop();
  }
}

void LfsBucket::ReviewMissingTarget() {
  const cluster::Metadata& metadata = deps_.node.metadata();
  lacks_target_ = HasLocalKey(metadata, kUsedKey) && !HasLocalKey(metadata, kRecallKey);
}

cluster::Conditions LfsBucket::FindConditions() const {
  if (jobs_ != nullptr) {
    return jobs_->FindConditions();
  }
  if (!lacks_target_ && !has_missed_file_) {
    return {};
  }
  return {{"lfs_bucket_unusable", cluster::Severity::kError,
           fmt::format("cannot use the LFS bucket: {}", kNoTarget),
           "Give it the table [lfs] of the other nodes. Remove that only after `quorate lfs bucket "
           "recall`."}};
}

// It must not wait for the bucket, because other calls between nodes share its thread.
Answer LfsBucket::AnswerQuestion(const Question& question) {
  const Status usable = parts_ == nullptr ? CheckHasTarget() : parts_->ownership.CheckLast();
  Answer answer{.unusable = usable ? "" : usable.error().message(), .held = holds_.List()};
  for (cluster::Condition& condition : FindConditions()) {
    answer.troubles.push_back(std::move(condition.text));
  }
  for (const Sha256Digest& id : parts_ == nullptr ? LfsIds() : question.forgotten) {
    parts_->cache.Forget(id);
  }
  answer.replicas = ReadReplicas(deps_.node, deps_.clock, question);
  return answer;
}

Status LfsBucket::CheckHasTarget() const {
  return parts_ == nullptr ? Status(Error(Code::kInvalidArgument, kNoTarget)) : Ok();
}

BlockKey LfsBucket::KeyOfBlock(PartitionId partition, const txn::LfsFile& file,
                               std::uint64_t offset) const {
  return {.id = file.id,
          .family = deps_.node.catalog().FindFirstOrigin(partition),
          .block = offset / kBlockBytes};
}

std::optional<std::string> LfsBucket::ReadCached(PartitionId partition, const txn::LfsFile& file,
                                                 std::uint64_t offset, std::size_t size_max) {
  return parts_ == nullptr ? std::nullopt
                           : parts_->cache.Read(KeyOfBlock(partition, file, offset),
                                                offset % kBlockBytes, size_max);
}

void LfsBucket::Fetch(PartitionId partition, const txn::LfsFile& file, std::uint64_t offset,
                      Callback<Result<SharedBlock>> done) {
  if (parts_ == nullptr) {
    has_missed_file_ = true;
    std::move(done)(Error(
        Code::kUnavailable,
        "the file is in the LFS bucket, for which this node has no settings; try again later"));
    return;
  }
  tasks_.rest->Disturb();
  parts_->fetcher.Fetch(
      KeyOfBlock(partition, file, offset), file,
      [this, file, done = std::move(done)](Result<SharedBlock> block) mutable {
        std::move(done)(block ? std::move(block) : ExplainFailedRead(file, block.error()));
      });
}

Error LfsBucket::ExplainFailedRead(const txn::LfsFile& file, const Error& error) {
  deps_.logger.Warn("LFS file not read from the bucket",
                    {{"file", file.id.ToHex()}, {"reason", error.message()}});
  jobs_->NoteFailedRead();
  if (error.code() == Code::kCorruption && IsDamaged(file)) {
    return {Code::kCorruption,
            "the file is missing or damaged in the LFS bucket; `git lfs push --all` sends it from "
            "a clone that has it"};
  }
  if (error.code() == Code::kCorruption) {
    parts_->repairs.Suspect(file);
  }
  return {Code::kUnavailable,
          "the file cannot be read from the LFS bucket at the moment; try again later"};
}

void LfsBucket::NoteWrongBytes(const txn::LfsFile& file) {
  if (parts_ != nullptr) {
    parts_->cache.Forget(file.id);
    parts_->repairs.Suspect(file);
    tasks_.rest->Disturb();
  }
}

bool LfsBucket::IsDamaged(const txn::LfsFile& file) const {
  return parts_ != nullptr &&
         HasLocalKey(deps_.node.metadata(), KeyOf(kDamagedKeys, parts_->files.CopyOf(file)));
}

bool LfsBucket::IsLost(const txn::LfsFile& file) {
  const Status repaired = IsDamaged(file) ? parts_->repairs.RepairFromArchive(file) : Ok();
  return !repaired && repaired.error().code() == Code::kCorruption && parts_->ownership.Check();
}

std::optional<std::string> LfsBucket::FindLink(const txn::LfsFile& file) const {
  if (!signs_links() || !parts_->ownership.CheckLast() || IsDamaged(file)) {
    return std::nullopt;
  }
  parts_->repairs.Glance(file);
  tasks_.rest->Disturb();
  const std::chrono::sys_seconds now(
      std::chrono::floor<std::chrono::seconds>(deps_.node.wall_clock().Now()));
  Result<std::string> link =
      parts_->files.SignLink(parts_->files.CopyOf(file), now, options_.link_lifetime);
  return link ? std::optional(*std::move(link)) : std::nullopt;
}

// A damaged copy is no reason to give the file up, because a repair or an upload may still bring it back.
archive::ReadFromBucket LfsBucket::NewReader() {
  if (parts_ == nullptr) {
    return {};
  }
  return [this](const txn::LfsFile& file, const Append& sink) -> Status {
    Status read = parts_->files.Read(parts_->files.CopyOf(file), sink);
    if (!read && read.error().code() == Code::kCorruption) {
      parts_->repairs.Suspect(file);
      return Error(Code::kUnavailable, read.error().message());
    }
    return read;
  };
}

archive::WriteToBucket LfsBucket::NewWriter() {
  if (parts_ == nullptr) {
    return {};
  }
  return [this](const txn::LfsFile& file,
                const archive::ProduceBytes& produce) -> Result<archive::BucketCopy> {
    const Status may_move = parts_->mover.CheckMayMove();
    Result<archive::BucketCopy> stored =
        may_move ? parts_->writer.Store(file, produce) : may_move.error();
    return stored || stored.error().code() == Code::kCorruption ? stored : archive::BucketCopy();
  };
}

Result<BucketCheck> LfsBucket::Check(cluster::Repository& repository,
                                     const cluster::CheckOptions& options) {
  std::vector<txn::LfsFile> files;
  QUORATE_TRY(txn::ForEachLfsFile(QUORATE_TRY(repository.transactions().LocalSnapshot()),
                                  [&files](const txn::LfsFile& file) {
                                    if (file.is_in_bucket()) {
                                      files.push_back(file);
                                    }
                                    return Ok();
                                  }));
  BucketCheck check{.files = files.size()};
  for (std::size_t i = 0; i < files.size(); ++i) {
    options.on_step(
        fmt::format("reading LFS files in the bucket: {} of {}\r", i + 1, files.size()));
    const Result<bool> intact = parts_ == nullptr
                                    ? CheckHasTarget().error()
                                    : parts_->repairs.Examine(files[i], options.cancelled);
    if (!intact) {
      deps_.logger.Warn("LFS bucket not checked", {{"reason", intact.error().message()}});
      check.is_complete = false;
      break;
    }
    // A purge does not wait for the check.
    if (!*intact &&
        QUORATE_TRY(txn::FindLfsFile(QUORATE_TRY(repository.transactions().LocalSnapshot()),
                                     files[i].id)) == files[i]) {
      check.damaged.push_back(files[i].id);
    }
  }
  tasks_.rest->DisturbIf(!check.damaged.empty());
  return check;
}

Result<std::optional<PurgeOutcome>> LfsBucket::Purge(cluster::Repository& repository,
                                                     const LfsIds& named,
                                                     const std::stop_token& cancelled) {
  // The id of another repository's file must not end its grace.
  LfsIds ids;
  const auto take = [&](const txn::LfsFile& file) {
    if (named.contains(file.id)) {
      ids.insert(file.id);
    }
    return Ok();
  };
  QUORATE_TRY(named.empty() ? Ok()
                            : txn::ForEachRemovedLfsFile(QUORATE_TRY(txn::AwaitSnapshot(
                                                             repository.transactions(), cancelled)),
                                                         take));
  if (ids.empty()) {
    return std::optional<PurgeOutcome>();
  }
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(deps_.node.meta(), cancelled));
  if (!QUORATE_TRY(meta.FindKey(kUsedKey)) ||
      (parts_ == nullptr && QUORATE_TRY(meta.FindKey(kRecallKey)))) {
    return std::optional<PurgeOutcome>();
  }
  const auto erase = [&]() -> Status {
    QUORATE_TRY(CheckHasTarget());
    QUORATE_TRY(parts_->ownership.CheckLast());
    QUORATE_TRY(parts_->ownership.Check());
    return PurgeCopies(parts_->place, parts_->rivals, repository, ids, cancelled);
  };
  if (const Status erased = erase(); !erased) {
    deps_.logger.Warn("purged LFS files may remain in the bucket",
                      {{"repository", repository.name()}, {"reason", erased.error().message()}});
    return std::optional(PurgeOutcome());
  }
  const Result<bool> keeps = parts_->files.plain().KeepsVersions();
  return std::optional(PurgeOutcome{
      .is_erased = true, .keeps_versions = keeps ? std::optional(*keeps) : std::nullopt});
}

Result<BucketStatus> LfsBucket::Describe() {
  constexpr std::size_t kDamagedShown = 100;
  const cluster::Node& node = deps_.node;
  const txn::Snapshot meta = QUORATE_TRY(node.meta().LocalSnapshot());
  BucketStatus status{.recalls = QUORATE_TRY(meta.FindKey(kRecallKey)).has_value()};
  Question question;
  if (parts_ != nullptr ||
      !status.recalls) {  // No round ends the marks of a bucket that was given up.
    QUORATE_TRY(ForEachRecord(meta, kUnusedKeys, [&status](std::string_view, std::string_view) {
      ++status.unused_copies;
      return Ok();
    }));
    for (const auto& [name, file] : QUORATE_TRY(ReadDamage(meta))) {
      if (status.damaged_count++ < kDamagedShown) {
        status.damaged[file.id].size = file.size;
        question.ids.insert(file.id);
      }
    }
  }
  // The holds come first, so that a file that moves meanwhile is counted at least once.
  for (const auto& [id, answer] : QUORATE_TRY(Ask(node, ListNodes(node, Asked::kLive), {}))) {
    status.files_in_transit += answer.held.size();
    for (const std::string& text : answer.troubles) {
      status.troubles.push_back(fmt::format("node {} {}", id.value, text));
    }
  }
  const auto visit = [&](PartitionId partition, const ReplicaFiles& replica, bool is_newest) {
    if (!is_newest) {
      return;
    }
    AddTally(replica.tally, status.tally);
    for (const txn::LfsFile& file : replica.in_bucket) {
      if (std::vector<std::string>& names = status.damaged[file.id].repositories;
          names.size() < kDamagedShown) {
        names.push_back(node.catalog().FindName(partition).value_or(""));
      }
    }
  };
  status.unread_repositories = QUORATE_TRY(Survey(node, std::move(question), visit));
  return status;
}

Status LfsBucket::SetRecall(bool recalls) {
  QUORATE_TRY(CheckHasTarget());
  KeyBatch batch(deps_.node.meta(), cancelled_.get_token());
  QUORATE_TRY(batch.Set(kRecallKey, recalls ? std::optional<std::string>("1") : std::nullopt));
  return batch.Flush();
}

Status LfsBucket::Adopt() {
  QUORATE_TRY(CheckHasTarget());
  return parts_->ownership.Adopt();
}

}  // namespace quorate::offload
