// Copies the state of a partition from another node, for a replica that lacks entries of the log, or
// that does not exist yet.
//
// The copy is made under a StorageId of its own, beside the replica that it replaces. Until
// LocalRecords::Switch() it is not used, and the next start removes it. It has second names for the
// packs of that replica, so only new objects are sent (objects/store_copy.h). A copy continues after a
// lost connection, and after a restart of the other node.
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
#include "consensus/entry.h"
#include "peer/links.h"

namespace quorate::cluster {

struct CopyRequest {
  PartitionId partition;
  StorageId storage_id;  // Where the copy is made.
  NodeId from;           // Its replica is open and has every entry that was dropped.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::shared_ptr<Partition> old{};  // The replica that it replaces, if that is open and sound.
  // The folders of related repositories on this node, the closest first, and of former replicas. The copy shares their
  // intact files.
  std::vector<std::string> relatives{};
  bool complete = false;  // internal::OpenCheckpointRequest
  std::function<bool()> cancelled{};
  std::function<void(std::uint64_t done, std::uint64_t all)> on_progress{};  // Bytes of objects.
  // Runs after each piece of a file has arrived, and with 0 for each page of records. It may block, and an error ends the copy.
  std::function<Status(std::size_t bytes)> on_piece{};
};

// What the log of the copied replica begins with.
struct CopiedState {
  Position position;
  std::string conf_state;          // As of that position.
  std::uint64_t object_bytes = 0;  // That were sent.
};

// Everything is durable when it returns, but for the replica's log (LogStore::Install()). Blocks.
//   kUnavailable, kOutcomeUnknown, kNotFound   the other node cannot serve it now
//   kCorruption                                its files are damaged, or lack an object that its references reach
Result<CopiedState> CopyState(const CopyRequest& request, const NodeEnv& env,
                              const NodeStores& stores, const DataDirectory& data,
                              peer::Links& links);

}  // namespace quorate::cluster
