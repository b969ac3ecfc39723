// InstallPack() makes the objects of a committed pack readable. It keeps them in memory until a flush, or moves the
// pack into objects/pack.
#pragma once

#include <memory>

#include "objects/internal/store/store_context.h"
#include "objects/pack_installer.h"

namespace quorate::objects::internal {

// Implements PackInstaller::Install() for a pack of objects.
Status InstallPack(StoreContext& context, Lsn lsn, const PackRecord& record,
                   const QuarantinedPack* local);

}  // namespace quorate::objects::internal
