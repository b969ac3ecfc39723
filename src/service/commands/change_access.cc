#include "service/commands/change_access.h"

namespace quorate::service {

Result<std::vector<NodeId>> ChangeAccess(
    const Services& services, const RequestContext& context, const AccessChange& change,
    const std::function<Status(access::AccessChanges&)>& make) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  const auto authorize = [&] {
    return Authorize(metadata.access, context, change.action, change.scope);
  };
  QUORATE_TRY(authorize());
  access::AccessChanges changes = metadata.ChangeAccess(context.actor);
  changes.OnBehalfOf(context.caller, context.author(), authorize);
  const Status made = make(changes);
  LogAccessChange(services, context.actor, change.what, made);
  QUORATE_TRY(made);
  return metadata.ShareAccess();
}

void LogAccessChange(const Services& services, const std::string& by, const std::string& what,
                     const Status& made) {
  if (made || made.error().code() == Code::kOutcomeUnknown) {
    services.deps.logger.Info(
        "access changed",
        {{"by", by}, {"change", what}, {"outcome", made ? "committed" : "unknown"}});
  }
}

}  // namespace quorate::service
