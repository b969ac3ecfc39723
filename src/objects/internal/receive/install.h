// Makes the objects of committed packs readable: in memory until a flush, or as a pack in its place.
#pragma once

#include <memory>

#include "objects/internal/store/store_context.h"
#include "objects/pack_installer.h"

namespace quorate::objects::internal {

// As PackInstaller::Install().
Status InstallPack(StoreContext& context, Lsn lsn, const PackRecord& record,
                   const QuarantinedPack* local);

}  // namespace quorate::objects::internal
