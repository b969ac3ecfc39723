// Gives the copy of a replica the LFS files that its records name.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "cluster/replication/checkpoint_client.h"
#include "cluster/replication/checkpoint_copy.h"
#include "objects/lfs_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

struct LfsCopyDeps {
  const NodeEnv& env;
  const DataDirectory& data;
  peer::Links& links;
  TransferWindows& windows;
  objects::LfsStore& to;
};

// `copied` is the state of the copy. Links the files that the old replica or a relative has, and asks `source` for the others. All are
// durable afterwards. After an error, another call continues with the files that are missing. Returns
// the bytes that were sent. Blocks.
//
// A file that is damaged on the source comes from a former replica on this node, or from another
// member. If none of them has the file, it is marked as lost, because the group may need this
// replica for a majority. LfsInventory then reports it.
Result<std::uint64_t> CopyLfsFiles(const CopyRequest& request, const txn::Snapshot& copied,
                                   CheckpointClient& source, const LfsCopyDeps& deps);

}  // namespace quorate::cluster
