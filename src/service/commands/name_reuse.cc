#include "service/commands/name_reuse.h"

#include "service/authorize.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {

Result<NameReuse> AuthorizeNameReuse(const cluster::Metadata& metadata,
                                     const RequestContext& context, const std::string& name) {
  QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));  // Another node may have freed it a moment ago.
  const NameReuse reuse{.is_former = metadata.access.PresentName(name) != name,
                        .is_reserved = !metadata.access.FindReservation(name).empty()};
  if (reuse.is_former || reuse.is_reserved) {
    QUORATE_TRY(Authorize(metadata.access, context, Action::kReuseName, name));
  }
  return reuse;
}

Status AnnounceNameReuse(const cluster::Metadata& metadata) {
  const Result<txn::Snapshot> applied = txn::AwaitSnapshot(metadata.meta);
  metadata.ShareAccess();
  QUORATE_TRY(txn::AfterCommit(applied));
  return Ok();
}

}  // namespace quorate::service
