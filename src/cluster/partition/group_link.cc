#include "cluster/partition/group_link.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/pack_copies.h"
#include "cluster/rpc/calls.h"
#include "consensus/message.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCommitTimeout(10);
constexpr std::chrono::minutes kPackTimeout(30);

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
  links_.Send(to, channel,
              EncodeFields(internal::GroupMessage{.partition = partition_,
                                                  .from = message.from,
                                                  .to = message.to,
                                                  .truncated = message.truncated,
                                                  .is_checkpoint = message.is_checkpoint,
                                                  .checkpoint = message.checkpoint,
                                                  .durable = durable_(),
                                                  .bytes = std::move(message.bytes)}));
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
  // A transaction has packs of one kind.
  const objects::PackKind kind = packs.empty() ? objects::PackKind::kObjects : packs.front().kind;
  std::vector<std::string> digests;
  digests.reserve(packs.size());
  for (const objects::PackRecord& pack : packs) {
    digests.emplace_back(pack.digest.view());
  }
  AskMajority(kind == objects::PackKind::kLfsFile ? internal::kTakeLfsFiles : internal::kTakePacks,
              std::move(digests), std::move(done));
}

void GroupLink::ShareRepaired(const Sha256Digest& id, Callback<Status> done) {
  AskMajority(internal::kRepairLfsFiles, {std::string(id.view())}, std::move(done));
}

// Calls every other member. `done` waits for no learner, and for no voter beyond the majority.
void GroupLink::AskMajority(std::string_view method, std::vector<std::string> digests,
                            Callback<Status> done) {
  on_send_({});
  auto [leader, voters, learners] = members_();
  const std::size_t majority = voters.size() / 2 + 1;
  const bool votes = std::erase(voters, self_) > 0;
  const std::size_t needed = majority - (votes ? 1 : 0);
  const auto copies = std::make_shared<PackCopies>(voters, needed, std::move(done));
  if (!copies->Tick(leader)) {
    const MutexLock lock(mutex_);
    copies_.push_back(copies);
  }
  const std::string request = EncodeFields(
      internal::TakePacksRequest{.partition = partition_, .digests = std::move(digests)});
  const auto ask = [&](ReplicaId member, Callback<Result<std::string>> answered) {
    links_.Call(NodeOf(member), peer::Channel::kCalls, std::string(method), request, kPackTimeout,
                std::move(answered));
  };
  for (const ReplicaId voter : voters) {
    ask(voter, [copies, voter](Result<std::string> taken) {
      copies->Answered(voter, taken ? Ok() : Status(std::move(taken).error()));
    });
  }
  for (const ReplicaId learner : learners) {
    if (learner != self_) {
      ask(learner, [](const Result<std::string>&) {});
    }
  }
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
  for (const NodeId node : NodesBut(NodeOf(self_), members.voters, members.learners)) {
    links_.Call(node, peer::Channel::kCalls, std::string(internal::kTakeArrivingLfsFiles), request,
                kCommitTimeout, [](const Result<std::string>&) {});
  }
}

}  // namespace quorate::cluster
