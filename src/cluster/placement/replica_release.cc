#include "cluster/placement/replica_release.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/fault_point.h"
#include "cluster/common/replica_holds.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/proto_calls.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

// A later answer is read in a later round.
constexpr std::chrono::seconds kReleaseWait(1);
// An answer is valid only as long as its node passes requests on, which it does for twice this time.
constexpr std::chrono::seconds kReleaseTimeout(10);
// After a longer time without a question, a silence begins anew.
constexpr std::chrono::seconds kQuestionPauseMax(20);

}  // namespace

void ReplicaRelease::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::PartitionRequest>(
      internal::kReleaseReplica, Pool::kWatch, [this](const auto& request, NodeId) {
        proto::ReleaseResponse response;
        response.set_in_use(IsInUse(PartitionId{request.partition()}));
        return response.SerializeAsString();
      });
}

bool ReplicaRelease::IsInUse(PartitionId partition) {
  if (!deps_.catalog.FindName(partition)) {
    return false;
  }
  // In this order, because a request takes its hold first and then checks whether the replica leaves.
  const std::chrono::nanoseconds waited = deps_.lagging.NoteLeaving(partition);
  return waited < kHoldMax && deps_.repositories.IsHeld(partition);
}

// It asks all nodes in each round, so that their requests end side by side.
Status ReplicaRelease::CheckMayChange(PartitionId partition, const consensus::ConfChange& change,
                                      const std::vector<NodeId>& gone) {
  Status result = Ok();
  for (const consensus::ConfChange::Single& step : change.changes) {
    if (partition == kMetaPartition || step.kind != consensus::ConfChangeKind::kRemove) {
      continue;
    }
    const NodeId node = NodeOf(step.replica);
    if (Status released = CheckReleased(partition, node, std::ranges::count(gone, node) > 0);
        !released) {
      result = std::move(released);
    }
  }
  return result;
}

Status ReplicaRelease::CheckReleased(PartitionId partition, NodeId node, bool is_gone) {
  std::optional<bool> in_use;
  if (deps_.links.Reaches(node)) {
    // That replica may be the only source for files that the leader has lost.
    const std::shared_ptr<Partition> own = deps_.registry.Find(partition);
    const Status whole = own == nullptr ? Status(Error(Code::kUnavailable, "it is closed"))
                                        : own->objects().CompareInventory();
    if (!whole) {
      return Error(Code::kUnavailable,
                   fmt::format("the replica on node {} stays until the leader's own is intact: {}",
                               node.value, whole.error().message()));
    }
    in_use = Ask(partition, node);
  }
  if (!in_use.has_value()) {
    if (is_gone || deps_.roles.HasEnded(node) || NoteSilence(node) >= kSilentUseMax) {
      return Ok();
    }
    return Error(Code::kUnavailable,
                 fmt::format("node {} does not answer, so its replica stays for up to {} seconds",
                             node.value, kSilentUseMax.count()));
  }
  QUORATE_TRY(QUORATE_FAULT_STATUS(fmt::format("cluster.release_replica:{}", partition.value)));
  if (*in_use && QUORATE_FAULT_STATUS("cluster.await_requests")) {
    return Error(Code::kUnavailable,
                 fmt::format("requests still use the replica on node {}. They get up to {} minutes",
                             node.value, kHoldMax.count()));
  }
  return Ok();
}

std::optional<bool> ReplicaRelease::Ask(PartitionId partition, NodeId node) {
  AskedNode& asked = asked_[node];
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  std::erase_if(asked.questions,
                [now](const auto& one) { return now - one.second.sent > kReleaseTimeout; });
  const auto [question, is_new] = asked.questions.try_emplace(partition);
  if (is_new) {
    proto::PartitionRequest request;
    request.set_partition(partition.value);
    question->second.sent = now;
    deps_.links.Call(node, peer::Channel::kCalls, std::string(internal::kReleaseReplica),
                     request.SerializeAsString(), kReleaseTimeout,
                     question->second.answer.NewCallback());
  }
  // A slow node must not cost the round a second for each group.
  const bool waits = is_new && asked.questions.size() == 1;
  const std::optional<Result<std::string>> answer =
      question->second.answer.get({.timeout = waits ? kReleaseWait : std::chrono::seconds(0)});
  if (!answer) {
    return std::nullopt;
  }
  asked.questions.erase(question);
  const auto response = internal::ParseResponse<proto::ReleaseResponse>(*answer);
  if (!response) {
    return std::nullopt;
  }
  asked.last_answer = deps_.clock.Monotonic();
  asked.silent_since.reset();
  return response->in_use();
}

std::chrono::nanoseconds ReplicaRelease::NoteSilence(NodeId node) {
  AskedNode& asked = asked_[node];
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const bool continues = now - asked.last_miss <= kQuestionPauseMax;
  std::chrono::nanoseconds since = continues ? asked.silent_since.value_or(now) : now;
  // The node may have been away before the first question. A third node may have carried its last answer.
  if (!deps_.links.Reaches(node)) {
    const std::vector<peer::PeerState> peers = deps_.links.Peers();
    if (const auto link = std::ranges::find(peers, node, &peer::PeerState::node);
        link != peers.end()) {
      since = std::min(since, std::max(now - link->unreached_for(), asked.last_answer));
    }
  }
  asked.silent_since = since;
  asked.last_miss = now;
  return now - since;
}

}  // namespace quorate::cluster
