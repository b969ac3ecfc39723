#include "cluster/housekeeping/archive_wait.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>

#include "cluster/common/unsafe_options.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {

Status ArchiveWait::Await(const std::string& name) const {
  constexpr std::chrono::seconds kCatalogTimeout(10);
  if (QUORATE_INJECTED(injected_bugs, delete_unarchived)) {
    return Ok();
  }
  // The configuration of this node may lack the archive that the others write.
  if (!deps_.archive.is_set() &&
      (deps_.links == nullptr ||
       !QUORATE_TRY(QUORATE_TRY(deps_.meta.LocalSnapshot()).FindKey(kArchiveIdKey)))) {
    return Ok();
  }
  // Another node may have created it a moment ago.
  QUORATE_TRY(internal::WaitUntilCurrent(deps_.meta, kCatalogTimeout));
  const std::optional<PartitionId> partition = deps_.catalog.Resolve(name);
  const std::optional<CatalogRecord> record =
      partition ? deps_.catalog.Find(*partition) : std::nullopt;
  if (!record || record->state == CatalogRecord::State::kDeleting || record->is_unfinished_fork()) {
    return Ok();
  }
  const auto asks_until = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  const Result<bool> here = AwaitHere(record->partition);
  const Status own = here ? Ok() : here.error();
  return (here && *here) || deps_.links == nullptr ? own
                                                   : AskOthers(record->partition, own, asks_until);
}

// False: this node has no replica, or writes no archive.
Result<bool> ArchiveWait::AwaitHere(PartitionId partition) const {
  const std::optional<std::string> name = deps_.catalog.FindName(partition);
  if (!name || !deps_.archive.is_set() || !deps_.repositories.HasReplica(partition)) {
    return false;
  }
  QUORATE_TRY(deps_.archive.CatchUp(*name));
  return true;
}

// Also returns Ok if no node has a replica.
// An early refusal comes from a replica that leaves or stops, so the next node is asked. A late one comes from the archive.
Status ArchiveWait::AskOthers(PartitionId partition, Status refusal,
                              std::chrono::steady_clock::time_point asks_until) const {
  constexpr std::chrono::seconds kCallTimeout(20);
  proto::PartitionRequest request;
  request.set_partition(partition.value);
  Status failure = Ok();
  for (const peer::PeerState& peer : deps_.links->Peers()) {
    if (!refusal && std::chrono::steady_clock::now() > asks_until) {
      break;
    }
    if (!deps_.links->Reaches(peer.node)) {
      failure =
          Error(Code::kUnavailable, fmt::format("node {} cannot be reached", peer.node.value));
      continue;
    }
    const Result<std::string> answer =
        internal::WaitForCall(*deps_.links, peer.node, internal::kAwaitArchived,
                              request.SerializeAsString(), kCallTimeout);
    const auto response = internal::ParseResponse<proto::AwaitArchivedResponse>(answer);
    if (response && response->archived()) {
      return Ok();
    }
    if (!response) {
      refusal = response.error();
    }
  }
  QUORATE_TRY(refusal);
  return deps_.archive.is_set() ? failure : Ok();
}

void ArchiveWait::Register(RpcServer& rpc) const {
  rpc.HandleProto<proto::PartitionRequest>(
      internal::kAwaitArchived, Pool::kRemote,
      [this](const auto& request, NodeId) -> Result<std::string> {
        const Result<bool> archived = AwaitHere(PartitionId{request.partition()});
        if (!archived) {  // A node of 0.4.0 takes kInvalidArgument for an unknown call, and for success.
          return Error(Code::kUnavailable, archived.error().message());
        }
        proto::AwaitArchivedResponse response;
        response.set_archived(*archived);
        return response.SerializeAsString();
      });
}

}  // namespace quorate::cluster
