// Receives objects that a server has accepted before, as in a restore.
#pragma once

#include <memory>

#include "objects/object_store.h"

namespace quorate::objects {

// Like ObjectStore::NewReceiver(), but without the limits and the fsck levels of a push: the pack may join many
// pushes, and the settings may have changed since. Checksums and the closure rule still apply.
std::unique_ptr<PackReceiver> NewReceiverOfAccepted(ObjectStore& store);

}  // namespace quorate::objects
