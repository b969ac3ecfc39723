// Mover takes the LFS files of this node's replicas to the bucket, and during a recall brings them back. For each repository,
// one of its live voters does that. Two movers may overlap without harm.
//
// A file moves only if the archive has it, and all nodes in reach can use the bucket. After a crash at any step, the file is still where its keys say.
//
// One thread at a time calls Run(). The rest is safe from any thread. Calls block, except for trouble().
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "cluster/scanner/replica_queue.h"
#include "offload/copy_writer.h"
#include "offload/repairs.h"

namespace quorate::offload {

class Mover {
 public:
  // The references outlive the mover, which must not be destroyed before Node::Stop().
  Mover(Place place, Ownership& ownership, CopyWriter& writer, Repairs& repairs);

  // Looks for new work, and does some.
  Status Run();
  // Moves the files of one repository, for at most a minute.
  Status Process(PartitionId partition, const env::Cancelled& cancelled);
  // Fails unless all nodes in reach can use the bucket.
  Status CheckMayMove();
  // Returns the reason why files have waited through several attempts, or an empty string.
  std::string trouble() const;

 private:
  using Files = std::span<const txn::LfsFile>;
  struct Failure {
    PartitionId partition;
    int count = 0;
    std::string reason{};
  };
  struct Reviewed {
    Lsn applied{};
    Lsn lfs_version{};
  };

  void FollowCluster();
  void FollowRepairs();
  void ReviewOpen();
  bool IsDesignated(const cluster::ScannedReplica& replica) const;
  cluster::Delay FindDue(const cluster::ScannedReplica& replica);
  Result<std::vector<txn::LfsFile>> ListDue(PartitionId partition, const txn::Snapshot& snapshot,
                                            bool recalls, std::size_t count_max) const;
  Status Move(cluster::Repository& repository, Files files);
  Result<archive::BucketCopy> StoreFromDisk(cluster::Repository& repository,
                                            const txn::LfsFile& file);
  Status Recall(cluster::Repository& repository, Files files);
  Status RecallOne(cluster::Repository& repository, const txn::LfsFile& file);
  void Skip(PartitionId partition, const txn::LfsFile& file, const Error& why);
  void NoteResult(PartitionId partition, const Status& result);

  const Place place_;
  Ownership& ownership_;
  CopyWriter& writer_;
  Repairs& repairs_;

  // Only the thread of Run() uses these members.
  std::map<PartitionId, Reviewed> reviewed_;
  std::chrono::nanoseconds next_review_{0};
  std::chrono::nanoseconds next_pass_{0};
  std::chrono::nanoseconds next_retry_{0};
  std::size_t damaged_ = 0;
  // The holds of commits with an unknown outcome, each with its end.
  std::deque<std::pair<std::chrono::nanoseconds, std::vector<archive::BucketCopy>>> lingering_;

  mutable Mutex mutex_;
  std::vector<NodeId> live_ QUORATE_GUARDED_BY(mutex_);
  bool recalls_ QUORATE_GUARDED_BY(mutex_) = false;
  std::optional<std::pair<std::chrono::nanoseconds, Status>> reach_ QUORATE_GUARDED_BY(mutex_);
  // The files without an intact source. They get another attempt with the next pass.
  std::set<std::pair<PartitionId, Sha256Digest>> skipped_ QUORATE_GUARDED_BY(mutex_);
  std::optional<Failure> failure_ QUORATE_GUARDED_BY(mutex_);
  // This must be the last member, because offers may begin as soon as it is initialized.
  const std::unique_ptr<cluster::ReplicaQueue> queue_;
};

}  // namespace quorate::offload
