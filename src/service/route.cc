#include "service/route.h"

#include <utility>

namespace quorate::service {

Status CheckServesHere(cluster::Node& node, const RequestNeeds& needs) {
  Status serves = needs.node_stops ? Status(Error(Code::kUnavailable, "the node is stopping"))
                                   : node.CheckContact();
  if (!serves) {
    return node.ReferElsewhere(std::move(serves).error(), needs.replica_of);
  }
  QUORATE_TRY(needs.may_prune ? node.CheckMayLead(needs.replica_of) : Ok());
  return node.CheckDisksServe(needs.may_create, needs.replica_of);
}

}  // namespace quorate::service
