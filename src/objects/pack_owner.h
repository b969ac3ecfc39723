// These functions let a caller offer one quarantined pack to several transactions, one after the other.
#pragma once

#include <memory>

#include "objects/pack_installer.h"

namespace quorate::objects {

// Returns a second owner of the same pack, which is persisted if `pack` is. Discarding one owner leaves the other whole. At most
// one may be installed. REQUIRES: a PackReceiver has made `pack`.
std::unique_ptr<QuarantinedPack> NewPackOwner(const QuarantinedPack& pack);

// Lets the receiver read the files of a large pack again, after Persist() has moved them out of its quarantine. Blocks.
Status ReopenPack(const QuarantinedPack& pack);

}  // namespace quorate::objects
