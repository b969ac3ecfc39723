// Gives the copy of a replica the LFS files that its records name.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "cluster/replication/checkpoint_client.h"
#include "cluster/replication/checkpoint_copy.h"
#include "objects/lfs_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// `copied` is the state of the copy. Links the files that the old replica has, and asks `source` for the others. All are
// durable afterwards. After an error, another call goes on with the files that are missing. Returns
// the bytes that were sent. Blocks. kCorruption: the source's file is missing or damaged.
Result<std::uint64_t> CopyLfsFiles(const CopyRequest& request, const txn::Snapshot& copied,
                                   CheckpointClient& source, git::LfsStore& to);

}  // namespace quorate::cluster
