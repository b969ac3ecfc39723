#include "cluster/sleep/catch_up.h"

#include <chrono>
#include <optional>

#include "cluster/common/replica_ids.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "consensus/conf_state.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCompareTimeout(10);
constexpr int kLogsPerCall = 5000;
constexpr int kWokenPerPollMax = 150;  // In one Poll().

}  // namespace

void CatchUp::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::CompareLogsRequest>(
      internal::kCompareLogs, Pool::kStorage,
      [this](const proto::CompareLogsRequest& request, NodeId) {
        proto::CompareLogsResponse response;
        for (const auto& log : request.logs()) {
          if (const Result<Lsn> last = FindLast(PartitionId{log.partition()});
              !last || *last != Lsn{log.last()}) {
            response.add_different(log.partition());
          }
        }
        return response.SerializeAsString();
      });
}

Result<Lsn> CatchUp::FindLast(PartitionId partition) const {
  return QUORATE_TRY(deps_.stores.logs->FindReplica(deps_.records.StoredAs(partition))).last;
}

Status CatchUp::Poll() {
  Status failure = Ok();
  std::optional<std::map<NodeId, Logs>> shared;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (!peer.alive || compared_.contains(peer.node) || deps_.health.FullAt(peer.node) ||
        deps_.health.FullHere()) {
      continue;
    }
    if (!shared) {
      shared = ListSharedLogs();
    }
    if (Status compared = Compare(peer.node, (*shared)[peer.node], to_wake_); compared) {
      compared_.insert(peer.node);
    } else {
      failure = std::move(compared);
    }
  }
  for (int woken = 0; woken < kWokenPerPollMax && !to_wake_.empty(); ++woken) {
    deps_.repositories.Wake(to_wake_.extract(to_wake_.begin()).value());
  }
  return failure;
}

// Of the closed replicas, by the nodes of their other members. GroupWaker opens those that cannot be read.
std::map<NodeId, CatchUp::Logs> CatchUp::ListSharedLogs() const {
  std::map<NodeId, Logs> shared;
  for (const auto& [name, record] : deps_.catalog.List()) {
    if (record.state != CatalogRecord::State::kReady ||
        deps_.registry.Find(record.partition) != nullptr) {
      continue;
    }
    const Result<log::Member> stored =
        deps_.stores.logs->FindMember(deps_.records.StoredAs(record.partition));
    if (!stored) {
      continue;
    }
    const auto members = consensus::ConfState::Decode(stored->conf_state);
    const Result<Lsn> last = FindLast(record.partition);
    if (members && last) {
      for (const NodeId node :
           NodesBut(NodeOf(stored->identity.replica), members->voters, members->learners)) {
        shared[node].emplace(record.partition, *last);
      }
    }
  }
  return shared;
}

Result<std::set<PartitionId>> CatchUp::ListDifferent(const std::vector<NodeId>& nodes,
                                                     const Groups& groups) const {
  std::set<PartitionId> different;
  std::map<NodeId, Logs> shared;
  for (const auto& [partition, group] : groups) {
    const Result<log::Member> stored =
        deps_.stores.logs->FindMember(deps_.records.StoredAs(partition));
    const Result<Lsn> last = FindLast(partition);
    // An unapplied entry may be of another term than the one at its place elsewhere.
    if (!stored || !last || stored->conf_state_lsn < *last) {
      different.insert(partition);
      continue;
    }
    for (const NodeId voter : group.voters) {
      shared[voter].emplace(partition, *last);
    }
  }
  for (const NodeId node : nodes) {
    QUORATE_TRY(Compare(node, shared[node], different));
  }
  return different;
}

Status CatchUp::Compare(NodeId node, const Logs& logs, std::set<PartitionId>& different) const {
  for (auto next = logs.begin(); next != logs.end();) {
    proto::CompareLogsRequest request;
    for (; next != logs.end() && request.logs().size() < kLogsPerCall; ++next) {
      auto& log = *request.add_logs();
      log.set_partition(next->first.value);
      log.set_last(next->second.value);
    }
    const Result<std::string> answer = internal::WaitForCall(
        deps_.links, node, internal::kCompareLogs, request.SerializeAsString(), kCompareTimeout);
    const auto response = QUORATE_TRY(internal::ParseResponse<proto::CompareLogsResponse>(answer));
    for (const std::uint64_t partition : response.different()) {
      different.insert(PartitionId{partition});
    }
  }
  return Ok();
}

}  // namespace quorate::cluster
