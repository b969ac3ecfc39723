// CheckpointSource serves the state of partitions to other nodes whose replicas lack entries of the
// log.
//
// The other node asks for each piece (transfer/transfer.h), so a slow link holds up nothing here,
// and a transfer continues after a lost connection. A checkpoint is a snapshot of the records and
// the objects of the store (objects/store_source.h); it is released when the other node closes it,
// or has not asked for a while. At most two checkpoints have objects to send. Other callers wait in
// line, but not for a node that is lost or idle.
//
// Safe from any thread; calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/transfer/state_file.h"
#include "objects/lfs_store.h"
#include "objects/store_source.h"

namespace quorate::cluster {

class CheckpointSource {
 public:
  // Returns the open partition, or null if it is not open.
  using Find = std::function<std::shared_ptr<Partition>(PartitionId)>;

  using IsAlive = std::function<bool(NodeId)>;
  using IsReadReplica = std::function<bool(NodeId)>;

  // A node is lost if it is not alive, and has not used its checkpoint for `lost_after`.
  CheckpointSource(const NodeEnv& env, Find find, IsAlive is_alive, IsReadReplica is_read_replica,
                   std::chrono::seconds lost_after = std::chrono::seconds(10))
      : env_(env),
        find_(std::move(find)),
        is_alive_(std::move(is_alive)),
        is_read_replica_(std::move(is_read_replica)),
        lost_after_(lost_after) {}

  CheckpointSource(const CheckpointSource&) = delete;
  CheckpointSource& operator=(const CheckpointSource&) = delete;

  // Answers the calls of other nodes about checkpoints. Returns kInvalidArgument for any other
  // method.
  Result<std::string> Answer(NodeId from, std::string_view method, std::string_view request);

  // Releases the checkpoints that no node reads any more. Must be called periodically, and with
  // `all` before the partitions stop.
  void Expire(bool all = false);

  // Returns the number of checkpoints that other nodes are copying.
  std::size_t open() const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  using Turn = std::shared_ptr<const void>;
  struct Checkpoint {
    NodeId from;  // The node that copies the checkpoint.
    Turn turn;    // The turn is null for a checkpoint without objects, and after a long pause.
    std::shared_ptr<Partition> partition;
    txn::Snapshot snapshot;
    std::unique_ptr<StateFile> state;               // The records of `snapshot`.
    std::unique_ptr<objects::StoreSource> objects;  // The source of objects may be null.
    objects::LfsStore::Hold lfs_files;  // The hold is null for a checkpoint without objects.
    std::chrono::nanoseconds last_used{0};
  };
  struct Waiting {
    std::uint64_t ticket;
    std::chrono::nanoseconds last_asked;
  };
  struct Line {
    std::vector<Waiting> waiting;           // The callers, in the order in which they came.
    Turn turns = std::make_shared<int>(0);  // Each turn shares ownership of this pointer.
  };

  Result<std::string> Open(NodeId from, const internal::OpenCheckpointRequest& call);
  template <class Condition>
  void ReleaseIf(Condition condition);
  void ReleaseTurnsOfLostNodes();
  Turn TakeTurn(NodeId from, std::uint64_t ticket);
  Result<std::string> CompareRanges(const internal::CompareRangesRequest& call);
  Result<std::string> PackObjects(const internal::PackObjectsRequest& call);
  Result<std::string> ReadPiece(const internal::ReadPieceRequest& call);
  Result<std::string> Close(std::uint64_t id);
  Result<std::shared_ptr<Checkpoint>> Use(std::uint64_t id);
  Result<std::shared_ptr<Checkpoint>> UseObjects(std::uint64_t id);

  const NodeEnv env_;
  const Find find_;
  const IsAlive is_alive_;
  const IsReadReplica is_read_replica_;
  const std::chrono::seconds lost_after_;

  mutable Mutex mutex_;  // Guards the members below.
  std::map<std::uint64_t, std::shared_ptr<Checkpoint>> checkpoints_ QUORATE_GUARDED_BY(mutex_);
  Line full_nodes_ QUORATE_GUARDED_BY(mutex_);
  // Read replicas have a line of their own, so that their slow links delay no repair.
  Line read_replicas_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
