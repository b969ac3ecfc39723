// Finds the LFS pointers that are reachable from the references of a repository.
#pragma once

#include <stop_token>

#include "base/result.h"
#include "objects/lfs_pointers.h"
#include "objects/object_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Calls `visit` once for each pointer that a reference or HEAD reaches, until `visit` fails. Held
// objects do not count. Blocks, for minutes with a long history, and releases `snapshot` before the
// long walk.
Status ForEachReachedLfsPointer(txn::Snapshot snapshot, objects::ObjectStore& objects,
                                const objects::OnLfsPointer& visit,
                                const std::stop_token& cancelled);

}  // namespace quorate::cluster
