// MayHaveReplica() is the check to make before data is deleted or overwritten because no replica
// uses it.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "log/log_store.h"

namespace quorate::cluster {

// Returns false only if the store has been read, and has no replica under `storage_id`. Blocks.
inline bool MayHaveReplica(const log::LogStore& logs, StorageId storage_id) {
  const Result<log::Member> member = logs.FindMember(storage_id);
  return member || member.error().code() != Code::kNotFound;
}

}  // namespace quorate::cluster
