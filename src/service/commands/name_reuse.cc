#include "service/commands/name_reuse.h"

#include "service/authorize.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {

Result<NameReuse> AuthorizeNameReuse(cluster::Node& node, const RequestContext& context,
                                     const std::string& name) {
  QUORATE_TRY(txn::AwaitSnapshot(node.meta()));  // Another node may have freed it a moment ago.
  const NameReuse reuse{.is_former = node.access().PresentName(name) != name,
                        .is_reserved = !node.access().FindReservation(name).empty()};
  if (reuse.is_former || reuse.is_reserved) {
    QUORATE_TRY(Authorize(node.access(), context, Action::kReuseName, name));
  }
  return reuse;
}

Status AnnounceNameReuse(cluster::Node& node) {
  const Result<txn::Snapshot> applied = txn::AwaitSnapshot(node.meta());
  node.metadata().ShareAccess();
  QUORATE_TRY(txn::AfterCommit(applied));
  return Ok();
}

}  // namespace quorate::service
