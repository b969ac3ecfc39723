// Creates the receiver for objects that a server has accepted before, as in a restore.
#pragma once

#include <memory>

#include "objects/object_store.h"

namespace quorate::objects {

// Returns a receiver like that of ObjectStore::NewReceiver(), but without the limits and the fsck levels of a push. The
// pack may combine many pushes, and the settings may have changed since those were accepted. The receiver still checks
// the checksums and the closure rule (object_store.h).
std::unique_ptr<PackReceiver> NewReceiverOfAccepted(ObjectStore& store);

}  // namespace quorate::objects
