#include "cluster/replication/history_comparison.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "cluster/common/may_have_replica.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCompareTimeout(5);

// Nothing: this replica cannot tell now.
std::optional<bool> HasSameHistory(const log::LogStore& logs, StorageId storage_id,
                                   Partition& leader, const proto::CompareRequest::Replica& other) {
  const Partition::Group group = leader.DescribeGroup();
  // The no-op of a leader is never committed if it needs a replica with another history.
  if (!group.elected || group.term < Term{other.term()}) {
    return std::nullopt;
  }
  // A leader has every entry that was committed up to its term.
  if (group.last < Lsn{other.applied()}) {
    return false;
  }
  // While it leads, only it commits entries of its term. The engine refuses the answers of such a replica.
  if (Term{other.applied_term()} == group.term && group.committed < Lsn{other.applied()}) {
    return false;
  }
  // Such a replica refuses every append, so it never meets a link.
  if (const Result<Term> term = logs.TermAt(storage_id, Lsn{other.applied()});
      term && *term != Term{other.applied_term()}) {
    return false;
  }
  const Result<txn::Snapshot> snapshot = leader.transactions().LocalSnapshot();
  if (!snapshot || snapshot->lsn() != Lsn{other.applied()}) {
    return std::nullopt;
  }
  const Result<std::uint64_t> hash = snapshot->HistoryHash();
  return hash ? std::optional(*hash == other.history_hash()) : std::nullopt;
}

}  // namespace

void HistoryComparison::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::CompareRequest>(
      internal::kCompareHistories, Pool::kStorage,
      [this](const proto::CompareRequest& request, NodeId) {
        proto::CompareResponse response;
        for (const proto::CompareRequest::Replica& other : request.replicas()) {
          const std::shared_ptr<Partition> own = registry_.Find(PartitionId{other.partition()});
          if (const std::optional<bool> same =
                  own == nullptr
                      ? std::nullopt
                      : HasSameHistory(logs_, records_.StoredAs(own->id()), *own, other)) {
            (*same ? response.mutable_equal() : response.mutable_different())
                ->Add(other.partition());
          }
        }
        return response.SerializeAsString();
      });
}

void HistoryComparison::Poll() {
  std::map<PartitionId, Seen> seen;
  std::map<NodeId, std::vector<std::shared_ptr<Partition>>> due;
  for (const std::shared_ptr<Partition>& partition : registry_.List()) {
    const auto status = partition->transactions().status();
    const ReplicaId leader =
        status.leading || status.fenced ? ReplicaId{} : partition->transactions().members().leader;
    if (leader == ReplicaId{} || leader == partition->replica()) {
      continue;
    }
    const auto before = seen_.find(partition->id());
    const bool idle = before != seen_.end() && before->second.applied == status.applied &&
                      before->second.leader == leader;
    const bool compared = idle && before->second.compared;
    seen.emplace_hint(seen.end(), partition->id(),
                      Seen{.applied = status.applied, .leader = leader, .compared = compared});
    if (idle && !compared && links_.Reaches(NodeOf(leader))) {
      due[NodeOf(leader)].push_back(partition);
    }
  }
  seen_ = std::move(seen);
  std::erase_if(fenced_,
                [this](StorageId storage_id) { return !MayHaveReplica(logs_, storage_id); });
  for (const auto& [leader, replicas] : due) {
    Compare(leader, replicas);
  }
}

void HistoryComparison::Compare(NodeId leader,
                                const std::vector<std::shared_ptr<Partition>>& replicas) {
  proto::CompareRequest request;
  std::map<PartitionId, StorageId> storage_ids;  // A copy may replace a replica during the call.
  for (const std::shared_ptr<Partition>& partition : replicas) {
    storage_ids.emplace(partition->id(), records_.StoredAs(partition->id()));
    const Result<txn::Snapshot> snapshot = partition->transactions().LocalSnapshot();
    const Result<std::uint64_t> hash = snapshot ? snapshot->HistoryHash() : snapshot.error();
    const Term term = partition->DescribeGroup().term;  // None if it was closed meanwhile.
    if (hash && term != Term{}) {
      proto::CompareRequest::Replica& replica = *request.add_replicas();
      replica.set_partition(partition->id().value);
      replica.set_applied(snapshot->lsn().value);
      replica.set_applied_term(snapshot->position().term.value);
      replica.set_history_hash(*hash);
      replica.set_term(term.value);
    }
  }
  const auto response = internal::ParseResponse<proto::CompareResponse>(internal::WaitForCall(
      links_, leader, internal::kCompareHistories, request.SerializeAsString(), kCompareTimeout));
  if (!response) {
    return;
  }
  for (const std::uint64_t partition : response->equal()) {
    seen_[PartitionId{partition}].compared = true;
  }
  for (const std::shared_ptr<Partition>& partition : replicas) {
    if (std::ranges::count(response->different(), partition->id().value) > 0) {
      fenced_.insert(storage_ids.at(partition->id()));
      partition->transactions().GiveUp("its history differs from that of the leader", [] {});
    }
  }
}

}  // namespace quorate::cluster
