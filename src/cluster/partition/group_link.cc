#include "cluster/partition/group_link.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/pack_copies.h"
#include "cluster/rpc/calls.h"
#include "cluster/transfer/pack_orders.h"
#include "consensus/message.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCommitTimeout(10);
constexpr std::size_t kOrdersRemembered = 16;

Callback<Result<std::string>> CountCopyOf(ReplicaId voter, std::shared_ptr<PackCopies> copies) {
  return [copies = std::move(copies), voter](const Result<std::string>& taken) {
    copies->Answered(voter, taken ? Ok() : Status(taken.error()));
  };
}

void IgnoreCopy(const Result<std::string>& /*taken*/) {
}

}  // namespace

void GroupLink::Send(raft::Message message) {
  on_send_(message.bytes);
  using consensus::MessageType;
  const auto header = consensus::PeekMessage(message.bytes);
  const auto is = [&header](MessageType type) {
    return header && header->type == static_cast<std::uint32_t>(type);
  };
  if (is(MessageType::kHeartbeat) || is(MessageType::kHeartbeatResponse)) {
    heartbeats_.Remember(message, is(MessageType::kHeartbeatResponse));
  }
  SendOn(is(MessageType::kAppend) ? peer::Channel::kLog : peer::Channel::kControl,
         std::move(message));
}

void GroupLink::SendOn(peer::Channel channel, raft::Message message) {
  const NodeId to = NodeOf(message.to);
  message.partition = partition_;
  links_.Send(to, channel, EncodeFields(internal::GroupMessage{std::move(message), durable_()}));
}

void GroupLink::Commit(ReplicaId leader, std::string transaction,
                       Callback<Result<std::string>> done) {
  on_send_({});
  const auto timeout = kCommitTimeout + txn::TimeForBytes(transaction.size());
  links_.Call(
      NodeOf(leader), peer::Channel::kCalls, std::string(internal::kCommit),
      EncodeFields(internal::CommitRequest{
          .partition = partition_, .leader = leader, .transaction = std::move(transaction)}),
      timeout, std::move(done));
}

// A voter that is too slow fetches what it lacks when the entry arrives.
void GroupLink::Share(std::vector<objects::PackRecord> packs, Callback<Status> done) {
  const auto orders = std::make_shared<const PackOrders>(links_, partition_, packs);
  const Copying copying =
      AwaitMajority([orders](NodeId node) { orders->Send(node, IgnoreCopy); }, std::move(done));
  if (copying.voters.empty() || !IsFirstOrder(packs.front().digest)) {
    for (const ReplicaId voter : copying.voters) {
      orders->Send(NodeOf(voter), CountCopyOf(voter, copying.copies));
    }
    return;
  }
  with_objects_([this, orders, copying](const objects::ObjectStore* store) {
    if (store == nullptr) {
      for (const ReplicaId voter : copying.voters) {
        copying.copies->Answered(voter, Error(Code::kUnavailable, "the partition is being closed"));
      }
      return;
    }
    const std::vector<std::string> filled = orders->WithHeads(*store);
    for (const ReplicaId voter : copying.voters) {
      orders->SendFilled(NodeOf(voter), filled, windows_, CountCopyOf(voter, copying.copies));
    }
  });
}

// An order that fails is repeated at each tick, and must not send its heads each time.
bool GroupLink::IsFirstOrder(const Sha256Digest& digest) {
  const MutexLock lock(mutex_);
  if (std::ranges::count(ordered_, digest) > 0) {
    return false;
  }
  if (ordered_.size() == kOrdersRemembered) {
    ordered_.erase(ordered_.begin());
  }
  ordered_.push_back(digest);
  return true;
}

void GroupLink::ShareRepaired(const Sha256Digest& id, Callback<Status> done) {
  const std::string request = EncodeFields(
      internal::TakePacksRequest{.partition = partition_, .digests = {std::string(id.view())}});
  const auto ask = [&links = links_, request](NodeId node, Callback<Result<std::string>> answered) {
    links.Call(node, peer::Channel::kCalls, std::string(internal::kRepairLfsFiles), request,
               PackOrders::kTimeout, std::move(answered));
  };
  const Copying copying =
      AwaitMajority([ask](NodeId node) { ask(node, IgnoreCopy); }, std::move(done));
  for (const ReplicaId voter : copying.voters) {
    ask(NodeOf(voter), CountCopyOf(voter, copying.copies));
  }
}

// The caller asks the voters. `done` waits for a majority of them, in which this replica counts only if it
// votes. Learners are asked afterwards, because their copies would share this node's link with the voters'.
GroupLink::Copying GroupLink::AwaitMajority(std::function<void(NodeId)> ask_learner,
                                            Callback<Status> done) {
  on_send_({});
  Members members = members_();
  const std::size_t majority = members.voters.size() / 2 + 1;
  const std::size_t needed = majority - (std::erase(members.voters, self_) > 0 ? 1 : 0);
  std::erase(members.learners, self_);
  auto decided = [learners = std::move(members.learners), ask = std::move(ask_learner),
                  done = std::move(done)](const Status& shared) mutable {
    if (shared) {
      std::ranges::for_each(learners, ask, NodeOf);
    }
    std::move(done)(shared);
  };
  const auto copies = std::make_shared<PackCopies>(members.voters, needed, std::move(decided));
  if (!copies->Tick(members.leader)) {
    const MutexLock lock(mutex_);
    copies_.push_back(copies);
  }
  return {.copies = copies, .voters = std::move(members.voters)};
}

void GroupLink::Tick() {
  std::vector<std::weak_ptr<PackCopies>> waiting;
  {
    const MutexLock lock(mutex_);
    waiting.swap(copies_);
  }
  for (const std::weak_ptr<PackCopies>& weak : waiting) {
    if (const auto copies = weak.lock(); copies != nullptr && !copies->Tick(members_().leader)) {
      const MutexLock lock(mutex_);
      copies_.push_back(weak);
    }
  }
}

void GroupLink::ShareArriving(const Sha256Digest& id) {
  const Members members = members_();
  const std::string request = EncodeFields(
      internal::TakePacksRequest{.partition = partition_, .digests = {std::string(id.view())}});
  for (const NodeId node : NodesBut(NodeOf(self_), members.voters, {})) {
    links_.Call(node, peer::Channel::kCalls, std::string(internal::kTakeArrivingLfsFiles), request,
                kCommitTimeout, IgnoreCopy);
  }
}

}  // namespace quorate::cluster
