#include "objects/pack_owner.h"

#include <memory>

#include "objects/internal/receive/quarantined.h"

namespace quorate::objects {

std::unique_ptr<QuarantinedPack> NewPackOwner(const QuarantinedPack& pack) {
  if (const auto* const small = dynamic_cast<const internal::SmallPack*>(&pack)) {
    return std::make_unique<internal::SmallPack>(*small);
  }
  return dynamic_cast<const internal::IndexedPack&>(pack).NewOwner();
}

Status ReopenPack(const QuarantinedPack& pack) {
  const auto* const indexed = dynamic_cast<const internal::IndexedPack*>(&pack);
  return indexed != nullptr && indexed->persisted() ? indexed->LinkBack() : Ok();
}

}  // namespace quorate::objects
