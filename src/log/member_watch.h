// Reports the writes that may change what LogStore::FindMember() returns.
#pragma once

#include <functional>
#include <memory>

#include "base/ids.h"
#include "kv/store.h"

namespace quorate::log {

// Wraps the store of a LogStore. `changed` runs on the writing thread, after a write that has created or destroyed a
// replica, or has stored its members. It must not block.
std::unique_ptr<kv::Store> WatchMembers(std::unique_ptr<kv::Store> store,
                                        std::function<void(StorageId)> changed);

}  // namespace quorate::log
