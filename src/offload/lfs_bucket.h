// LfsBucket is what the rest of a server sees of this module. A node without a target has one too, because it must answer
// the other nodes, and must explain why it cannot serve a file.
//
// Safe from any thread. Calls block unless they say otherwise. Only Describe() and Adopt() name the bucket in their errors.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/bucket_access.h"
#include "base/callback.h"
#include "base/result.h"
#include "cluster/common/condition.h"
#include "cluster/common/periodic_tasks.h"
#include "offload/calls.h"
#include "offload/jobs.h"
#include "offload/options.h"
#include "offload/parts.h"

namespace quorate::offload {

struct BucketStatus {
  struct Damaged {
    std::uint64_t size = 0;
    std::vector<std::string> repositories{};
  };

  bool recalls = false;
  Tally tally{};
  std::uint64_t files_in_transit = 0;
  std::uint64_t unread_repositories = 0;  // The tally lacks these.
  std::uint64_t unused_copies = 0;        // They wait for the end of their grace.
  std::vector<std::string> troubles{};
  std::uint64_t damaged_count = 0;
  std::map<Sha256Digest, Damaged> damaged{};  // The first hundred.
};

struct BucketCheck {
  std::uint64_t files = 0;
  bool is_complete = true;  // The log has the reason if this is false.
  std::vector<Sha256Digest> damaged{};
};

struct PurgeOutcome {
  bool is_erased = false;  // The log has the reason if this is false.
  std::optional<bool> keeps_versions{};
};

class LfsBucket {
 public:
  static constexpr int kThreads = Jobs::kThreads;

  // Starts the jobs. Fails like Parts::Open(). The result must not be destroyed before Node::Stop().
  static Result<std::unique_ptr<LfsBucket>> Start(Options options, const Deps& deps);
  // Ends all requests to the bucket, and lets later ones fail. Does not block.
  void Cancel() { cancelled_.request_stop(); }
  // Calls Cancel(), and ends the jobs. Call it once, before the pools stop.
  void Stop();

  const std::string& target() const { return options_.place.target; }
  bool signs_links() const { return parts_ != nullptr && options_.link_lifetime.count() > 0; }
  // Does not block.
  cluster::Conditions FindConditions() const;

  // The next methods take a file that is in the bucket, from the state of `partition`.

  // Returns at least one byte from `offset` on, or nullopt if the caller must use Fetch().
  std::optional<std::string> ReadCached(PartitionId partition, const txn::LfsFile& file,
                                        std::uint64_t offset, std::size_t size_max);
  // Passes the block that has `offset` to `done`, on any thread. Does not block. Fails with kUnavailable, or with kCorruption
  // if the copy is known to be lost.
  void Fetch(PartitionId partition, const txn::LfsFile& file, std::uint64_t offset,
             Callback<Result<SharedBlock>> done);
  // Reports that the blocks of a whole file had another id.
  void NoteWrongBytes(const txn::LfsFile& file);
  // Returns whether the copy is missing or damaged, so that an upload would repair it.
  bool IsDamaged(const txn::LfsFile& file) const;
  // Works like IsDamaged(), but reads the copy again, and first tries to repair it from the archive.
  bool IsLost(const txn::LfsFile& file);
  // Returns a signed link, or nullopt if this node must send the file.
  std::optional<std::string> FindLink(const txn::LfsFile& file) const;

  // These two give the archive access to the bucket. A file that cannot go there now stays on the disks.
  archive::ReadFromBucket NewReader();
  archive::WriteToBucket NewWriter();

  // Reads the copies that this replica names. Needs no majority of the repository.
  Result<BucketCheck> Check(cluster::Repository& repository, const cluster::CheckOptions& options);
  // Runs PurgeCopies() for the named files that the repository has had. Returns nullopt if no bucket can have one.
  Result<std::optional<PurgeOutcome>> Purge(cluster::Repository& repository, const LfsIds& named,
                                            const std::stop_token& cancelled);

  // Needs no majority, and reads the keys of all LFS files.
  Result<BucketStatus> Describe();
  // Begins or ends a recall, in which all files go back to the disks and none moves.
  Status SetRecall(bool recalls);
  // Runs Ownership::Adopt().
  Status Adopt();

 private:
  LfsBucket(Options options, const Deps& deps);

  Answer AnswerQuestion(const Question& question);
  Status CheckHasTarget() const;
  BlockKey KeyOfBlock(PartitionId partition, const txn::LfsFile& file, std::uint64_t offset) const;
  Error ExplainFailedRead(const txn::LfsFile& file, const Error& error);
  void ReviewMissingTarget();

  const Options options_;
  const Deps deps_;
  const cluster::PeriodicTasks::Deps tasks_;
  std::stop_source cancelled_;
  Holds holds_;
  // These two exist only with a target.
  std::unique_ptr<Parts> parts_;
  std::unique_ptr<Jobs> jobs_;
  // These three are for a node without a target.
  cluster::PeriodicTasks without_target_;
  std::atomic<bool> lacks_target_ = false;
  std::atomic<bool> has_missed_file_ = false;
};

}  // namespace quorate::offload
