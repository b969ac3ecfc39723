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
    if (record.is_unfinished_fork()) {
      if (IsAbandoned(name, record, stalled)) {
        GiveUpFork(record.partition, [](const Status&) {});
      }
    } else if (record.state == CatalogRecord::State::kCreating) {
      deps_.repositories.Finish(record.partition);
      if (stalled) {
        ResumeCreation(name, record);
      }
    } else if (deps_.meta.status().leading && (stalled || deps_.meta.members().voters.size() > 1)) {
      deps_.repositories.Delete(record.partition, [](const Status&) {});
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

// A mistake here only fails the fork.
bool UnfinishedNames::IsAbandoned(const std::string& name, const CatalogRecord& fork,
                                  bool stalled) const {
  if (fork.forked_by != deps_.self) {
    return stalled && deps_.meta.status().leading && !deps_.is_alive(fork.forked_by);
  }
  const MutexLock lock(mutex_);
  return !forking_.contains(name);
}

void UnfinishedNames::BeginFork(const std::string& name) {
  const MutexLock lock(mutex_);
  forking_.insert(name);
}

void UnfinishedNames::EndFork(const std::string& name) {
  const MutexLock lock(mutex_);
  forking_.erase(forking_.find(name));
}

// Deleting is safe: no client could find the fork, and the record decides against a node that finishes it.
void UnfinishedNames::GiveUpFork(PartitionId partition, Callback<Status> done) {
  deps_.catalog.GiveUpFork(partition, [&repositories = deps_.repositories, partition,
                                       done = std::move(done)](Status marked) mutable {
    if (marked) {
      repositories.Delete(partition, std::move(done));
    } else {
      std::move(done)(std::move(marked));
    }
  });
}

}  // namespace quorate::cluster
