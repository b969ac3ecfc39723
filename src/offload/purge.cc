#include "offload/purge.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <ranges>
#include <string>
#include <vector>

#include "env/wait.h"
#include "offload/census.h"
#include "offload/deletion.h"
#include "offload/records.h"

namespace quorate::offload {
namespace {

Status AwaitEndOfHolds(const Place& place, const LfsIds& ids, const std::stop_token& cancelled) {
  env::Retry retry({.pause = std::chrono::milliseconds(100),
                    .pause_max = std::chrono::seconds(2),
                    .timeout = std::chrono::minutes(1),
                    .cancelled = env::OnStop(cancelled)});
  while (std::ranges::any_of(QUORATE_TRY(FindHolds(place.node)),
                             [&ids](const Sha256Digest& id) { return ids.contains(id); })) {
    if (!retry.Pause()) {
      return Error(Code::kUnavailable, "a node is writing the file to the bucket");
    }
  }
  return Ok();
}

// Returns the copies by their names. A missing copy counts too, so that no repair brings it back.
Result<std::map<std::string, DoomedCopy>> RetireCopies(const Place& place, const LfsIds& ids) {
  std::vector<Copy> copies = QUORATE_TRY(place.files.ListCopiesOf({ids.begin(), ids.end()}));
  for (const auto& [name, file] : QUORATE_TRY(ReadDamage(QUORATE_TRY(place.AwaitMeta())))) {
    if (ids.contains(file.id)) {
      copies.push_back(place.files.CopyOf(file));
    }
  }
  const Moment now = QUORATE_TRY(Moment::Take(place.node.metadata()));
  KeyBatch batch(place.node.meta(), place.cancelled);
  std::map<std::string, DoomedCopy> doomed;
  for (const Copy& copy : copies) {
    QUORATE_TRY(batch.Set(KeyOf(kRetiredKeys, copy), now.stamp()));
    doomed.insert(
        {NameOf(copy), {.copy = copy, .mark = KeyOf(kRetiredKeys, copy), .stamp = now.stamp()}});
  }
  QUORATE_TRY(batch.Flush());
  return doomed;
}

}  // namespace

Status PurgeCopies(const Place& place, const Rivals& rivals, cluster::Repository& repository,
                   const LfsIds& ids, const std::stop_token& cancelled) {
  QUORATE_TRY(rivals.CheckNone(cancelled));
  // A mover that has read the bytes before their removal must end before the listing.
  QUORATE_TRY(AwaitEndOfHolds(place, ids, cancelled));
  std::map<std::string, DoomedCopy> doomed = QUORATE_TRY(RetireCopies(place, ids));
  QUORATE_TRY(AwaitEndOfHolds(place, ids, cancelled));
  const auto spare = [&](const txn::LfsFile& file) {
    doomed.erase(NameOf(place.files.CopyOf(file)));
  };
  // Replicas of the purged repository may lag, so a read barrier takes the place of their answers.
  const auto visit = [&](PartitionId partition, const ReplicaFiles& replica, bool /*is_newest*/) {
    if (partition != repository.partition()) {
      std::ranges::for_each(replica.in_bucket, spare);
    }
  };
  const txn::Snapshot own = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions(), cancelled));
  for (const Sha256Digest& id : ids) {
    spare(QUORATE_TRY(txn::FindLfsFile(own, id)).value_or(txn::LfsFile()));
  }
  QUORATE_TRY(TakeCensus(place.node, {.ids = ids}, visit, cancelled));
  if (HasReplicasSetAside(place.node, repository.partition())) {
    return Error(Code::kUnavailable,
                 "a node does not answer, or has set aside a replica that may need the file; see "
                 "`quorate cluster status`");
  }
  QUORATE_TRY(DeleteCopies(place, doomed | std::views::values | std::ranges::to<std::vector>()));
  QUORATE_TRY(Ask(place.node, ListNodes(place.node, Asked::kAll), {.forgotten = ids}));
  return Ok();
}

}  // namespace quorate::offload
