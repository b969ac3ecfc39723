// For groups that have lost their majority: another configuration, without asking the group.
#pragma once

#include <string>

#include "base/ids.h"
#include "kv/store.h"
#include "log/log_store.h"

namespace quorate::log {

// Adds to `batch` what gives a replica the configuration `conf_state` as of its last entry, so that
// changes of the members in its log do not take effect again. `stored` is its log with the identity that it
// is to have, and `applied` the last
// entry that its state machine has. Entries after that count as not committed yet. REQUIRES: the
// replica is not open.
void ForceMembers(StorageId storage_id, const StoredLog& stored, Lsn applied,
                  const std::string& conf_state, kv::WriteBatch& batch);

// Adds to `batch` what deletes the entries after `last`. REQUIRES: the replica is not open, and has applied none of them.
void ForceEnd(StorageId storage_id, Lsn last, kv::WriteBatch& batch);

}  // namespace quorate::log
