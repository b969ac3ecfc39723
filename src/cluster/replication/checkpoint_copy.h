// Copies the state of a partition from another node, for a replica that lacks entries of the log, or
// that does not exist yet.
//
// The copy is made under a StorageId of its own, beside the replica that it replaces. Until
// LocalRecords::Switch() it is not used, and the next start removes it. It has hard links to the
// packs of that replica, so only new objects are sent (objects/store_copy.h). A copy continues
// after a lost connection, and after a restart of the other node.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "cluster/partition/partition.h"
#include "peer/links.h"

namespace quorate::cluster {

struct CopyRequest {
  PartitionId partition;
  StorageId storage_id;  // The storage id under which the copy is made.
  NodeId from;  // The source node. Its replica is open and has every entry that was dropped.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  // The replica that the copy replaces, if that replica is open and sound.
  std::shared_ptr<Partition> old{};
  // The folders of related repositories on this node, the closest first, and of former replicas. The copy shares their
  // intact files.
  std::vector<std::string> relatives{};
  bool complete = false;  // See internal::OpenCheckpointRequest.
  std::function<bool()> cancelled{};
  // Reports the progress in bytes of objects.
  std::function<void(std::uint64_t done, std::uint64_t all)> on_progress{};
  // Runs after each piece of a file has arrived, and with 0 for each page of records. It may block, and an error ends the copy.
  std::function<Status(std::size_t bytes)> on_piece{};
};

// The state with which the log of the copied replica begins.
struct CopiedState {
  Position position;
  std::string conf_state;          // The group's members as of `position`.
  std::uint64_t object_bytes = 0;  // The bytes of objects that were sent.
};

// Makes the copy. All data is durable when the call returns, except for the replica's log
// (LogStore::Install()). Blocks.
//   kUnavailable, kOutcomeUnknown, kNotFound   the other node cannot serve it now
//   kCorruption                                its files are damaged, or lack an object that its references reach
Result<CopiedState> CopyState(const CopyRequest& request, const NodeEnv& env,
                              const NodeStores& stores, const DataDirectory& data,
                              peer::Links& links);

}  // namespace quorate::cluster
