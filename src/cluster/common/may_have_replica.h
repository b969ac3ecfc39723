// The question to ask before data is deleted or overwritten because no replica uses it.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "log/log_store.h"

namespace quorate::cluster {

// False only if the store has been read, and has no replica under `number`. Blocks.
inline bool MayHaveReplica(const log::LogStore& logs, PartitionId number) {
  const Result<log::Member> member = logs.FindMember(number);
  return member || member.error().code() != Code::kNotFound;
}

}  // namespace quorate::cluster
