// A second witness must confirm each removal of objects or LFS files
// (docs/decisions/0039-a-removal-needs-two-witnesses.md).
//
//   the leader plans ──► another member checks the connectivity of what stays, in its own state and packs
//                          ├──► confirmed: the leader commits the entry
//                          ├──► something of the plan is needed: nothing is removed
//                          └──► no answer, or its own data is damaged: the next member, and last the leader itself
//
// A witness changes nothing, so a question may arrive twice or late.
#pragma once

#include <functional>

#include "base/result.h"
#include "cluster/partition/kept_tips.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "objects/connectivity.h"
#include "peer/links.h"

namespace quorate::cluster {

struct WitnessOptions {
  peer::Links* links = nullptr;         // If `links` is null, this replica is the witness.
  std::function<bool()> stops_waiting;  // Returns true to end the wait for other members.
  std::function<bool()> cancelled;
};

// Asks a witness to confirm the removal. Blocks, for minutes with a large repository. Fails like
// objects::ObjectStore::CheckConnectivity(). The witness may know later pushes than the plan, so
// kConflict need not mean that the plan was wrong.
Status ConfirmRemoval(Partition& partition, const Retention& retention, objects::Removal removal,
                      const WitnessOptions& options);

// `registry` must outlive the calls.
void RegisterRemovalWitness(RpcServer& rpc, const PartitionRegistry& registry);

}  // namespace quorate::cluster
