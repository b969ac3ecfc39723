#include "cluster/repositories/unfinished_names.h"

#include <utility>

namespace quorate::cluster {

// What is unfinished for the first time is probably under way.
void UnfinishedNames::Poll() {
  deps_.repositories.MarkRemoved();
  std::set<PartitionId> seen;
  for (const auto& [name, record] : deps_.catalog.ListUnfinished()) {
    seen.insert(record.partition);
    const bool stalled = seen_.contains(record.partition);
    if (record.state == CatalogRecord::State::kCreating) {
      deps_.repositories.Finish(name);
      if (stalled) {
        ResumeCreation(name, record);
      }
    } else if (deps_.meta.status().leading && (stalled || deps_.meta.members().voters.size() > 1)) {
      deps_.repositories.Delete(
          name, [](const Status&) {}, record.partition);
    }
  }
  seen_ = std::move(seen);
}

// A request of a client would create the replica, and wait for the group. If the replica exists, it is enough that the
// group wakes: its leader then finishes the creation.
void UnfinishedNames::ResumeCreation(const std::string& name, const CatalogRecord& record) {
  Repositories& repositories = deps_.repositories;
  if (record.first_members.size() < 2) {
    repositories.WakeAndCampaign(record.partition);
    return;
  }
  if (repositories.HasReplica(record.partition)) {
    repositories.Wake(record.partition);
  } else {
    repositories.Find(name, [](const auto&) {});
  }
}

}  // namespace quorate::cluster
