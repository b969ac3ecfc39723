#include "cluster/scrubbing/inventory_audit.h"

#include <memory>

#include "cluster/disk/inventory_record.h"
#include "cluster/partition/kept_tips.h"

namespace quorate::cluster {

Status VerifyInventory(Repository& repository, const env::Cancelled& cancelled) {
  objects::ConnectivityRequest request =
      QUORATE_TRY(ConnectivityOf(repository.transactions().LocalSnapshot()));
  request.cancelled = [&cancelled, closing = repository.closing()] {
    return cancelled() || closing.stop_requested();
  };
  QUORATE_TRY(repository.objects().CheckConnectivity(request));
  return repository.objects().MarkVerified();
}

InventoryAudit::InventoryAudit(const ReplicaQueue::Deps& queues, const NodeEnv& env,
                               const DataDirectory& data)
    : env_(env),
      data_(data),
      queue_(queues, {.name = "examine_replicas",
                      .feed = ReplicaScanner::Feed::kSlowPasses,
                      .find_due = std::bind_front(&InventoryAudit::FindDue, this),
                      .process =
                          [this](PartitionId partition, const env::Cancelled& cancelled) {
                            const Status done = Examine(partition, cancelled);
                            // The replica has reported its damage.
                            return done || done.error().code() == Code::kCorruption ? Ok() : done;
                          },
                      .per_run = 1}) {
}

Delay InventoryAudit::FindDue(const ScannedReplica& replica) const {
  const Result<bool> verified = replica.snapshot
                                    ? InventoryRecord::Compare(*replica.snapshot, env_.files,
                                                               data_.partition(replica.storage_id))
                                    : replica.snapshot.error();
  return DueIf(!verified || !*verified);
}

Status InventoryAudit::Examine(PartitionId partition, const env::Cancelled& cancelled) {
  const std::shared_ptr<Repository> repository = QUORATE_TRY(queue_.Open(partition));
  QUORATE_TRY(repository->objects().CompareInventory());
  QUORATE_TRY(repository->objects().VerifyIndexes());
  if (!repository->objects().is_verified()) {
    QUORATE_TRY(VerifyInventory(*repository, cancelled));
    env_.logger.Info("inventory verified", {{"partition", partition.value}});
  }
  return Ok();
}

}  // namespace quorate::cluster
