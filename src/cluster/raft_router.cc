#include "cluster/raft_router.h"

#include <fmt/format.h>

#include <utility>

#include "base/fault_point.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "consensus/message.h"

namespace quorate::cluster {
namespace {

std::string FaultPointOf(const raft::Message& message) {
  const auto header = consensus::PeekMessage(message.bytes);
  return fmt::format("cluster.deliver:{}:{}", message.partition.value, header ? header->type : 0);
}

}  // namespace

void RaftRouter::ExpectMetaOffer(Callback<MetaOffer> done) {
  const MutexLock lock(mutex_);
  meta_wanted_ = std::move(done);
}

// A leader counts on the entries that an old copy has forgotten, and its messages would fence the replica.
void RaftRouter::OnMessage(NodeId from, const std::string& bytes) {
  if (deps_.recovery.held() || !deps_.rollback.IsAcceptedBy(from)) {
    return;
  }
  std::optional<internal::GroupMessage> sent = DecodeFields<internal::GroupMessage>(bytes);
  if (!sent || NodeOf(sent->message.from) != from) {
    return;
  }
  if (sent->durable > 0) {
    deps_.rollback.Heard(from, sent->durable);
  }
  if (QUORATE_FAULT_STATUS(FaultPointOf(sent->message))) {
    Deliver(std::move(sent->message));
  }
}

void RaftRouter::Deliver(raft::Message message) {
  const Helpers* const helpers = helpers_;
  // A replica that was removed while it was away hears of no leader, and asks for votes.
  if (helpers != nullptr && consensus::IsVoteRequest(message.bytes)) {
    helpers->gc.NoteQuestion(message.partition, message.from);
  }
  const std::shared_ptr<Partition> partition = deps_.registry.Find(message.partition);
  if (partition != nullptr && partition->replica() == message.to) {
    if (helpers == nullptr || !helpers->lagging.Drops(*partition, message.bytes)) {
      partition->Step(std::move(message));
    }
  } else if (consensus::IsPoll(message.bytes)) {
    return;  // Its sender does not lead, so it is no reason to open or copy a replica.
  } else if (message.partition != kMetaPartition) {
    // The replica is closed or missing. Or the group has removed the open one, and added a new one here.
    if (helpers != nullptr && (partition == nullptr || message.to > partition->replica())) {
      helpers->provisioner.Wanted(std::move(message));
    }
  } else if (partition == nullptr) {
    const MutexLock lock(mutex_);
    if (meta_wanted_) {
      std::exchange(meta_wanted_, nullptr)({.replica = message.to, .from = message.from});
    }
  }
}

}  // namespace quorate::cluster
