#include "cluster/metadata.h"

#include <functional>
#include <utility>

#include "cluster/meta/event_feed.h"
#include "cluster/other_nodes.h"
#include "env/wait.h"

namespace quorate::cluster {

access::AccessChanges Metadata::ChangeAccess(std::string by) const {
  access::AccessChanges changes(meta, random, wall_clock, access, std::move(by),
                                std::bind_front(&EventFeed::Stage, &events));
  changes.StartHooksBy([this] {
    if (version.in_use() >= kVersionOfEventStarts) {
      return access::HookStart::kEpoch;
    }
    return others != nullptr && others->services().ListNodes().size() > 1
               ? access::HookStart::kEarlierTime
               : access::HookStart::kTime;
  });
  return changes;
}

std::vector<NodeId> Metadata::ShareAccess() const {
  std::vector<NodeId> missed =
      others == nullptr ? std::vector<NodeId>() : others->services().notices().ShareCatalog();
  // A change counts as committed even if this node cannot apply it.
  if (!env::Await<Result<txn::Snapshot>>([this](auto done) { meta.ReadKnown(std::move(done)); })) {
    missed.push_back(self);
  }
  return missed;
}

}  // namespace quorate::cluster
