#include "cluster/partition/group_link.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/replica_ids.h"
#include "cluster/rpc/calls.h"
#include "consensus/message.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCommitTimeout(10);
constexpr std::chrono::minutes kPackTimeout(30);

bool CarriesEntries(const raft::Message& message) {
  const auto header = consensus::PeekMessage(message.bytes);
  return header && header->type == static_cast<std::uint32_t>(consensus::MessageType::kAppend);
}

// Counts the members that have taken the packs. The leader must be among them: it would copy them
// while the transaction waits.
class Copies {
 public:
  Copies(std::size_t voters_needed, std::size_t voters_asked, bool with_leader,
         Callback<Status> done)
      : needed_(voters_needed),
        left_(voters_asked),
        awaits_leader_(with_leader),
        done_(std::move(done)) {}

  void Answered(const Status& taken, bool leader) {
    std::optional<Callback<Status>> done;
    Status result;
    {
      const MutexLock lock(mutex_);
      --left_;
      bool failed = false;
      if (taken) {
        needed_ -= needed_ > 0 ? 1 : 0;
        awaits_leader_ = awaits_leader_ && !leader;
      } else {
        failure_ = taken;
        failed = leader && awaits_leader_;
      }
      failed = failed || needed_ > left_;
      if (done_ && (failed || (needed_ == 0 && !awaits_leader_))) {
        result = failed ? failure_ : Ok();
        done = std::exchange(done_, std::nullopt);
      }
    }
    if (done) {
      std::move (*done)(std::move(result));
    }
  }

 private:
  Mutex mutex_;
  std::size_t needed_;
  std::size_t left_;
  bool awaits_leader_;
  Status failure_;
  std::optional<Callback<Status>> done_;
};

}  // namespace

void GroupLink::Send(raft::Message message) {
  on_send_(message.bytes);
  const auto channel = CarriesEntries(message) ? peer::Channel::kLog : peer::Channel::kControl;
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
  links_.Call(
      NodeOf(leader), peer::Channel::kCalls, std::string(internal::kCommit),
      EncodeFields(internal::CommitRequest{
          .partition = partition_, .leader = leader, .transaction = std::move(transaction)}),
      kCommitTimeout, std::move(done));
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
  const bool with_leader = std::ranges::count(voters, leader) > 0;
  if (needed == 0 && !with_leader) {
    std::move(done)(Ok());
    done = [](const Status&) {};
  }
  const auto copies = std::make_shared<Copies>(needed, voters.size(), with_leader, std::move(done));
  const std::string request = EncodeFields(
      internal::TakePacksRequest{.partition = partition_, .digests = std::move(digests)});
  const auto ask = [&](ReplicaId member, Callback<Result<std::string>> answered) {
    links_.Call(NodeOf(member), peer::Channel::kCalls, std::string(method), request, kPackTimeout,
                std::move(answered));
  };
  for (const ReplicaId voter : voters) {
    ask(voter, [copies, leads = voter == leader](Result<std::string> taken) {
      copies->Answered(taken ? Ok() : Status(std::move(taken).error()), leads);
    });
  }
  for (const ReplicaId learner : learners) {
    if (learner != self_) {
      ask(learner, [](const Result<std::string>&) {});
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
