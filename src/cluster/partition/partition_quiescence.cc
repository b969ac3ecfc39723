// How an idle group does without heartbeats. The nodes watch each other anyway, so that is enough to notice a lost leader.
//
//   idle for a second ──► the leader tells the members, and all leave out their ticks
//   any message, commit or read; a lost connection to the leader or a member ──► they count time again
//
// Only progress depends on this, not safety: there is no lease. A quiesced leader repeats its notice every 30 seconds,
// and a member that misses it begins an election.
#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/proto_calls.h"
#include "consensus/message.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr int kIdleTicks = 10;
constexpr int kQuiescedTicksOfLeader = 300;
constexpr int kQuiescedTicksOfMember = 360;
constexpr std::chrono::milliseconds kQuiesceTimeout(500);  // Below the timeout of an election.

}  // namespace

void Partition::CountQuiescedTicks(int ticks) {
  int left = quiesced_ticks_;
  while (left > 0 && !quiesced_ticks_.compare_exchange_weak(left, std::max(left - ticks, 0))) {
  }
  if (left > 0) {
    transactions_->RetryCommits();
  }
  if (left > 0 && left <= ticks) {
    // A leader repeats its notice without a tick, which would end the rest of its node.
    PostToGroup([this] {
      if (is_suspended() || !TryToQuiesce()) {
        ResumeCounting();
      }
    });
  }
}

void Partition::ResumeCounting() {
  options_.registry->NoteQuiesced(options_.id, quiesced_ticks_);
  env_.rest->Disturb();
}

void Partition::BeginQuiescence(int ticks, Lsn last) {
  quiesced_at_ = last;
  quiesced_ticks_ = ticks;
  options_.registry->NoteQuiesced(options_.id, quiesced_ticks_);
}

void Partition::EndQuiescence() {
  if (quiesced_ticks_ > 0 && quiesced_ticks_.exchange(0) > 0) {
    disturbed_ = true;
    ResumeCounting();
  }
}

// The answer to the last heartbeat may come after the notice. So may a poll, of which the leader hears nothing.
void Partition::NoteTraffic(std::string_view message) {
  if (quiesced_ticks_ == 0 || consensus::IsPoll(message)) {
    return;
  }
  woke_alone_ = message.empty();
  const auto header = consensus::PeekMessage(message);
  if (!header ||
      header->type != static_cast<std::uint32_t>(consensus::MessageType::kHeartbeatResponse)) {
    EndQuiescence();
  }
}

void Partition::NoteUnreachable(NodeId node) {
  const txn::TransactionManager::Members members = transactions_->members();
  const bool relies =
      members.leader == replica_
          ? std::ranges::count(NodesBut(NodeId{}, members.voters, members.learners), node) > 0
          : NodeOf(members.leader) == node;
  if (relies) {
    EndQuiescence();
  }
}

bool Partition::TryToQuiesce() {
  if (link_ == nullptr) {
    return false;
  }
  const log::LogStatus status = raft_->status();
  // This replica expects heartbeats again, but its transaction or pack may take long to reach the leader. A read wakes it.
  if (woke_alone_.exchange(false) && !status.leading) {
    raft_->ReadBarrier([](const Result<Lsn>&) {});
  }
  const bool disturbed = disturbed_.exchange(false);
  const bool unchanged =
      std::exchange(idle_at_, status.last) == status.last && status.leading && !disturbed;
  idle_ticks_ = unchanged ? std::min(idle_ticks_ + 1, kIdleTicks) : 0;
  if (idle_ticks_ < kIdleTicks || !raft_->IsIdle()) {
    return false;
  }
  proto::QuiesceRequest request;
  request.set_partition(options_.id.value);
  request.set_leader(replica_.value);
  request.set_term(status.term.value);
  request.set_last(status.last.value);
  BeginQuiescence(kQuiescedTicksOfLeader, status.last);
  for (const NodeId node : NodesBut(NodeOf(replica_), status.voters, status.learners)) {
    options_.links->Call(
        node, peer::Channel::kControl, std::string(internal::kQuiesce), request.SerializeAsString(),
        kQuiesceTimeout, [weak = weak_from_this()](const Result<std::string>& answer) {
          if (const std::shared_ptr<Partition> self = answer ? nullptr : weak.lock()) {
            self->EndQuiescence();
          }
        });
  }
  return true;
}

void Partition::Quiesce(ReplicaId leader, Term term, Lsn last, Callback<Status> done) {
  const auto answer = std::make_shared<Callback<Status>>(std::move(done));
  const Error busy(Code::kUnavailable, "this replica is not idle");
  const bool runs = PostToGroup([this, leader, term, last, answer, busy] {
    const log::LogStatus status = raft_->status();
    const bool idle =
        status.leader == leader && status.term == term && status.last == last && raft_->IsIdle();
    if (idle) {
      BeginQuiescence(kQuiescedTicksOfMember, last);
    }
    if (!options_.links->Reaches(NodeOf(leader))) {  // NoteUnreachable() may have come first.
      EndQuiescence();
    }
    std::move (*answer)(idle ? Ok() : Status(busy));
  });
  if (!runs) {
    std::move (*answer)(busy);
  }
}

}  // namespace quorate::cluster
