// What this node does with the messages and calls of others.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/other_nodes.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/refer_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "consensus/message.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kNoticeTimeout(10);
constexpr std::chrono::seconds kCurrentTimeout(2);
constexpr std::chrono::seconds kSilentMin(3);  // A leader writes far more often.

Error Malformed(std::string_view method) {
  return Error(Code::kInvalidArgument, fmt::format("the call {} cannot be read", method));
}

Error NotOpen() {
  return Error(Code::kUnavailable, "the replica is not open here");
}

// A replica that was removed while it was away hears of no leader, and asks for votes.
bool IsVoteRequest(std::string_view message) {
  const auto header = consensus::PeekMessage(message);
  return header &&
         (header->type == static_cast<std::uint32_t>(consensus::MessageType::kRequestVote) ||
          header->type == static_cast<std::uint32_t>(consensus::MessageType::kRequestPreVote));
}

Result<Sha256Digest> DigestOf(std::string_view raw) {
  Sha256Digest digest;
  if (raw.size() != digest.bytes.size()) {
    return Error(Code::kInvalidArgument, "a digest has another size");
  }
  std::ranges::copy(raw, digest.bytes.begin());
  return digest;
}

Result<std::string> TakePacks(const PartitionRegistry& registry, NodeId from,
                              const std::string& request) {
  const auto call = DecodeFields<internal::TakePacksRequest>(request);
  const auto partition = call ? registry.Find(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr || !partition->has_objects()) {
    return NotOpen();
  }
  std::vector<git::NamedPack> packs;
  for (const std::string& raw : call->digests) {
    packs.push_back({.digest = QUORATE_TRY(DigestOf(raw))});
  }
  QUORATE_TRY(partition->TakePacks(from, packs));
  return std::string();
}

Result<std::string> ReadPack(const PartitionRegistry& registry, const std::string& request) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  const auto call = DecodeFields<internal::ReadPackRequest>(request);
  const auto partition = call ? registry.Find(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr || !partition->has_objects()) {
    return NotOpen();
  }
  return partition->objects().ReadSidePack(QUORATE_TRY(DigestOf(call->digest)),
                                           static_cast<git::PackPart>(call->part), call->offset,
                                           kPieceBytes);
}

Result<std::string> PassLeadership(const PartitionRegistry& registry, const std::string& request) {
  const auto call = DecodeFields<internal::TransferLeadershipRequest>(request);
  const auto partition = call ? registry.Find(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr) {
    return NotOpen();
  }
  // The asking node may know only where the replica is.
  const std::vector<ReplicaId> voters = partition->transactions().members().voters;
  const auto target = std::ranges::find(voters, NodeOf(call->to), NodeOf);
  QUORATE_TRY(partition->TransferLeadership(target != voters.end() ? *target : call->to));
  return std::string();
}

}  // namespace

// A leader counts on the entries that an old copy has forgotten, and its messages would fence the replica.
void OtherNodes::OnMessage(NodeId from, const std::string& bytes) {
  if (recovery_.held() || !old_copies_.IsAcceptedBy(from)) {
    return;
  }
  std::optional<internal::GroupMessage> message = DecodeFields<internal::GroupMessage>(bytes);
  if (!message || NodeOf(message->from) != from) {
    return;
  }
  if (message->durable > 0) {
    old_copies_.Heard(from, message->durable);
  }
  raft::Message received{.partition = message->partition,
                         .from = message->from,
                         .to = message->to,
                         .bytes = std::move(message->bytes),
                         .is_checkpoint = message->is_checkpoint,
                         .checkpoint = message->checkpoint,
                         .truncated = message->truncated};
  if (IsVoteRequest(received.bytes)) {
    NoteQuestion(received.partition, received.from);
  }
  const std::shared_ptr<Partition> partition = registry_.Find(received.partition);
  if (partition != nullptr) {
    if (partition->replica() == received.to) {
      if (!serving_ || !lagging_->Drops(*partition, received.bytes)) {
        partition->Step(std::move(received));
      }
      return;
    }
    // The group has removed the open replica, and added a new one here.
    const bool replaced =
        received.to > partition->replica() && message->partition != kMetaPartition;
    if (replaced && serving_) {
      keeper_->Wanted(std::move(received));
    }
    return;
  }
  if (message->partition == kMetaPartition) {
    const MutexLock lock(mutex_);
    if (meta_wanted_) {
      meta_wanted_->set_value({.replica = message->to, .from = message->from});
      meta_wanted_.reset();
    }
  } else if (serving_) {
    keeper_->Wanted(std::move(received));
  }
}

void OtherNodes::OnCall(const peer::Identity& from, std::string_view method, std::string request,
                        Answer answer) {
  // A node makes one of these calls every second.
  if (joined_ && (method == internal::kWritten || method == internal::kHealth ||
                  method == internal::kAddresses)) {
    addresses_->Heard(from.node, from.peer_address);
  }
  if (joined_ && method == internal::kAddresses) {
    std::move(answer)(addresses_->Answer());
    return;
  }
  if (method == internal::kWritten) {
    std::move(answer)(old_copies_.Answer(from.node, request));
    return;
  }
  ++calls_;
  if (!serving_) {
    --calls_;
    std::move(answer)(Error(Code::kUnavailable, "the node is starting or stopping"));
    return;
  }
  if (method == internal::kHealth) {  // At once: the time that it takes makes the clock uncertain.
    std::move(answer)(health_->Answer());
    --calls_;
    return;
  }
  if (method == internal::kVersion) {
    std::move(answer)(std::to_string(version_.own()));
    --calls_;
    return;
  }
  if (method == internal::kCommit) {
    AnswerCommit(from.node, request, std::move(answer));
    --calls_;
    return;
  }
  if (method == internal::kRefer || method == internal::kReferCaller) {
    referrals_->Answer(method, request,
                       [this, answer = std::move(answer)](Result<std::string> result) mutable {
                         std::move(answer)(std::move(result));
                         --calls_;
                       });
    return;
  }
  const bool reads = method == internal::kReadPack || method == internal::kReadState ||
                     method == internal::kReadFile || method == internal::kBootstrap ||
                     method.starts_with(internal::kRecoverCalls);
  env::StrandPool& pool = reads ? env_.storage : env_.remote;
  pool.Post([this, from, method = std::string(method), request = std::move(request),
             answer = std::move(answer)]() mutable {
    if (method == internal::kBootstrap) {
      AnswerFound(request, std::move(answer));
    } else {
      std::move(answer)(AnswerBlocking(from, method, request));
    }
    --calls_;
  });
}

// The directory's entry was committed before the call. This node may have to wait for it.
void OtherNodes::AnswerFound(const std::string& request, Answer answer) {
  const auto call = DecodeFields<internal::BootstrapRequest>(request);
  if (!call) {
    std::move(answer)(Malformed(internal::kBootstrap));
    return;
  }
  ++calls_;
  meta_->ReadSnapshot([this, name = call->repository,
                       answer = std::move(answer)](const Result<txn::Snapshot>& current) mutable {
    if (!current) {
      std::move(answer)(current.error());
      --calls_;
      return;
    }
    env_.storage.Post([this, name = std::move(name), answer = std::move(answer)]() mutable {
      const std::optional<CatalogRecord> record = catalog_->Find(name);
      if (record) {
        keeper_->Bootstrap(name, *record, [answer = std::move(answer)](Status opened) mutable {
          std::move(answer)(opened ? Result<std::string>(std::string())
                                   : std::move(opened).error());
        });
      } else {
        std::move(answer)(Error(Code::kNotFound, "the repository was deleted"));
      }
      --calls_;
    });
  });
}

void OtherNodes::AnswerCommit(NodeId from, const std::string& request, Answer answer) {
  std::optional<internal::CommitRequest> call = DecodeFields<internal::CommitRequest>(request);
  const std::shared_ptr<Partition> partition =
      call ? registry_.Find(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr || partition->replica() != call->leader) {
    std::move(answer)(call ? NotOpen() : Malformed(internal::kCommit));
    return;
  }
  const auto packs = txn::TransactionManager::SidePacksOf(call->transaction);
  auto commit = [partition, transaction = std::move(call->transaction),
                 answer = std::move(answer)](const Status& ready) mutable {
    if (!ready) {
      std::move(answer)(ready.error());
      return;
    }
    partition->transactions().CommitForwarded(
        std::move(transaction), [partition, answer = std::move(answer)](std::string done) mutable {
          std::move(answer)(std::move(done));
        });
  };
  if (!packs || packs->empty()) {
    commit(packs ? Ok() : Status(packs.error()));
    return;
  }
  std::vector<git::NamedPack> named;
  for (const git::PackRecord& pack : *packs) {
    named.push_back({.digest = pack.digest});
  }
  ++calls_;
  env_.remote.Post(
      [this, from, partition, named = std::move(named), commit = std::move(commit)]() mutable {
        commit(partition->TakePacks(from, named));
        --calls_;
      });
}

Result<std::string> OtherNodes::AnswerBlocking(const peer::Identity& from, std::string_view method,
                                               const std::string& request) {
  if (method == internal::kJoin) {
    return AnswerJoin(request);
  }
  if (method.starts_with(internal::kRecoverCalls)) {
    return recovery_.Answer(from.node, method, request);
  }
  if (method == internal::kTakePacks) {
    return TakePacks(registry_, from.node, request);
  }
  if (method == internal::kReadPack) {
    return ReadPack(registry_, request);
  }
  if (method == internal::kSleep || method == internal::kSleepEarly ||
      method == internal::kAskForSleep) {
    return sleep_->Answer(method, request);
  }
  if (method == internal::kDescribe) {
    const auto call = DecodeFields<internal::DescribeRequest>(request);
    return call ? EncodeFields(report_(call->partitions)) : Result<std::string>(Malformed(method));
  }
  if (method == internal::kShareObjects || method == internal::kEraseObjects) {
    return object_tasks_->Answer(method, request);
  }
  if (method == internal::kCheckReplica || method == internal::kStopCheck ||
      method == internal::kGiveUpReplica) {
    return replica_checks_->Answer(method, request);
  }
  if (method == internal::kDescribeArchive) {
    const auto archive = report_({}).archive;
    return archive ? EncodeFields(*archive) : std::string();
  }
  if (method == internal::kDescribeFaults) {
    return EncodeFields(Faults());
  }
  if (method == internal::kDescribeReplica) {
    return repair_->Describe(request);
  }
  if (method == internal::kDropReplica) {
    return DropReplica(request);
  }
  if (method == internal::kAmIRemoved) {
    const auto call = DecodeFields<internal::DropReplicaRequest>(request);
    if (!call || NodeOf(call->replica) != from.node) {
      return std::string();
    }
    NoteQuestion(call->partition, call->replica);
    const std::optional<std::string> name = catalog_->FindName(call->partition);
    if (name && registry_.Find(call->partition) == nullptr) {  // It sleeps.
      repositories_->Find(*name, [](const auto&) {});
    }
    return std::string();
  }
  if (method == internal::kReplicaIsGone) {
    const auto call = DecodeFields<internal::DropReplicaRequest>(request);
    if (call && NodeOf(call->replica) == from.node) {
      placement_->ReplaceDeleted(call->partition, call->replica);
    }
    return std::string();
  }
  if (method == internal::kListGroups) {
    return survey_->Answer();
  }
  if (method == internal::kListSizes) {
    return survey_->AnswerSizes();
  }
  if (method == internal::kRoom) {
    return rooms_->Answer();
  }
  if (method == internal::kMoveReplica) {
    const auto call = DecodeFields<internal::MoveReplicaRequest>(request);
    if (!call) {
      return Malformed(method);
    }
    placement_->MoveReplica(call->partition, {.from = call->from, .to = call->to});
    return std::string();
  }
  if (method == internal::kMoveLeader) {
    const auto call = DecodeFields<internal::MoveLeaderRequest>(request);
    if (!call) {
      return Malformed(method);
    }
    QUORATE_TRY(placement_->MoveLeader(call->partition, call->to));
    return std::string();
  }
  if (method == internal::kCountReplicas) {
    return std::to_string(
        placement_->CountReplicas(/*with_meta=*/request != internal::kOfRepositories));
  }
  if (method == internal::kRemoved) {
    NoteRemoved();
    return std::string();
  }
  if (method == internal::kTransferLeadership) {
    return PassLeadership(registry_, request);
  }
  return checkpoints_->Answer(from.node, method, request);
}

Result<std::string> OtherNodes::AnswerJoin(const std::string& request) {
  const auto call = DecodeFields<internal::JoinRequest>(request);
  if (!call || call->peer_address.empty()) {
    return Malformed(internal::kJoin);
  }
  QUORATE_TRY(AnnounceNow());
  const NodeId node = QUORATE_TRY(nodes_.Join({.incarnation = call->incarnation,
                                               .peer_address = call->peer_address,
                                               .http_address = call->http_address}));
  env_.logger.Info("node joined", {{"node", node.value}, {"address", call->peer_address}});
  internal::JoinResponse answer{
      .cluster = records_.identity()->cluster, .node = node, .addresses = {}};
  for (const auto& [id, record] : nodes_.List()) {
    answer.addresses.emplace_back(id, record.peer_address);
  }
  return EncodeFields(answer);
}

void OtherNodes::NoteQuestion(PartitionId partition, ReplicaId replica) {
  const MutexLock lock(mutex_);
  questions_.insert_or_assign(partition, replica);
}

// The question may have woken the group, which has no leader yet, and may sleep again before the next one.
void OtherNodes::AnswerQuestions() {
  std::map<PartitionId, ReplicaId> questions;
  {
    const MutexLock lock(mutex_);
    questions.swap(questions_);
  }
  std::erase_if(questions, [this](const auto& question) {
    const std::shared_ptr<Partition> partition = registry_.Find(question.first);
    if (partition == nullptr) {
      return false;
    }
    if (partition->transactions().status().leading) {
      TellRemoved(partition, question.second);
      return true;
    }
    const ReplicaId leader = partition->transactions().members().leader;
    return leader != ReplicaId{} && leader != partition->replica();  // That one answers.
  });
  const MutexLock lock(mutex_);
  questions_.merge(questions);  // Newer ones stay.
}

// Only the leader knows for certain: it has applied every change of the members that came before its
// term, and a replica that was added since has heard from nobody else.
void OtherNodes::TellRemoved(const std::shared_ptr<Partition>& partition, ReplicaId replica) {
  if (!partition->transactions().status().leading) {
    return;
  }
  const txn::TransactionManager::Members members = partition->transactions().members();
  if (std::ranges::count(members.voters, replica) > 0 ||
      std::ranges::count(members.learners, replica) > 0) {
    return;
  }
  ++calls_;
  env_.remote.Post([this, partition, replica] {
    // Others may have elected a new leader, who has added the replica.
    if (!internal::WaitUntilCurrent(partition->transactions(), kCurrentTimeout)) {
      --calls_;
      return;
    }
    // While two configurations hold, a member may be in the other one, or become one that learns.
    const Partition::Group group = partition->DescribeGroup();
    if (group.leading && group.settled && !group.members.joint() &&
        !group.members.Contains(replica)) {
      TellRemovedNow(partition->id(), replica);
    }
    --calls_;
  });
}

void OtherNodes::TellRemovedNow(PartitionId partition, ReplicaId replica) {
  links_->Call(
      NodeOf(replica), peer::Channel::kCalls, std::string(internal::kDropReplica),
      EncodeFields(internal::DropReplicaRequest{.partition = partition, .replica = replica}),
      kNoticeTimeout, [](const Result<std::string>&) {});
}

// A replica asks for no votes if it has applied its own removal, or was removed as one that learns. No member
// writes to it any more, so it asks for the call that removes its data.
void OtherNodes::AskAboutRemoved() {
  for (const std::shared_ptr<Partition>& partition : registry_.List()) {
    const txn::TransactionManager::Members members = partition->transactions().members();
    const bool learns = std::ranges::count(members.learners, partition->replica()) > 0;
    if (partition->id() == kMetaPartition || members.voters.empty() ||
        std::ranges::count(members.voters, partition->replica()) > 0 ||
        (learns && partition->silent_for() < kSilentMin)) {
      continue;
    }
    const std::string request = EncodeFields(internal::DropReplicaRequest{
        .partition = partition->id(), .replica = partition->replica()});
    for (const ReplicaId voter : members.voters) {
      links_->Call(NodeOf(voter), peer::Channel::kCalls, std::string(internal::kAmIRemoved),
                   request, kNoticeTimeout, [](const Result<std::string>&) {});
    }
  }
}

Result<std::string> OtherNodes::DropReplica(const std::string& request) {
  const auto call = DecodeFields<internal::DropReplicaRequest>(request);
  const std::optional<std::string> name =
      call ? catalog_->FindName(call->partition) : std::optional<std::string>();
  if (!name) {
    return std::string();
  }
  const Result<log::Member> stored = stores_->logs->FindMember(records_.StoredAs(call->partition));
  if (!stored || stored->identity.replica != call->replica ||
      QUORATE_PLANTED(mistakes, keep_removed_replicas)) {
    return std::string();
  }
  env_.logger.Info("replica removed: its group has replaced it",
                   {{"partition", call->partition.value}});
  repositories_->Drop(*name, call->partition, call->replica);
  return std::string();
}

}  // namespace quorate::cluster
