#include "cluster/partition/partition_calls.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/transfer/pack_parts.h"
#include "proto/cluster.pb.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kPartitionCallTimeout(10);
constexpr int kLfsCopiesMax = 4;  // At once. Pushes need the other threads of the pool.

Error NotOpen() {
  return Error(Code::kUnavailable, "the replica is not open here");
}

Result<std::shared_ptr<Partition>> FindWithObjects(const PartitionRegistry& registry,
                                                   PartitionId id) {
  std::shared_ptr<Partition> partition = registry.Find(id);
  if (partition == nullptr || !partition->has_objects()) {
    return NotOpen();
  }
  return partition;
}

Result<std::string> TakePacks(const PartitionRegistry& registry, const Call& call) {
  auto order = DecodeFields<internal::PackOrder>(call.request);
  if (!order) {
    return MalformedCall(call.method);
  }
  const auto partition = QUORATE_TRY(FindWithObjects(registry, order->packs.partition));
  const auto kind = call.method == internal::kOrderPacks ? objects::PackKind::kObjects
                                                         : objects::PackKind::kLfsFile;
  std::vector<objects::NamedPack> packs;
  for (const std::string& raw : order->packs.digests) {
    const Sha256Digest digest = QUORATE_TRY(ParseRawDigest(raw));
    packs.push_back({.digest = digest, .kind = kind});
  }
  return EmptyResponse(partition->TakePacks(call.from, packs, std::move(order->files)));
}

// A file that this replica has yet to hear of would seem lost.
Status AwaitLfsRecord(txn::TransactionManager& transactions, const Sha256Digest& id) {
  if (QUORATE_TRY(txn::FindLfsFile(QUORATE_TRY(transactions.LocalSnapshot()), id)) ||
      QUORATE_TRY(txn::FindLfsFile(QUORATE_TRY(txn::AwaitSnapshot(transactions)), id))) {
    return Ok();
  }
  return Error(Code::kNotFound, "the repository no longer has the LFS file");
}

// Answers kTakeArrivingLfsFiles and kRepairLfsFiles.
Result<std::string> CopyLfsFiles(const PartitionRegistry& registry, const Call& call) {
  const auto files = DecodeFields<internal::TakePacksRequest>(call.request);
  if (!files) {
    return MalformedCall(call.method);
  }
  const auto partition = QUORATE_TRY(FindWithObjects(registry, files->partition));
  for (const std::string& raw : files->digests) {
    const Sha256Digest digest = QUORATE_TRY(ParseRawDigest(raw));
    if (call.method != internal::kRepairLfsFiles) {
      QUORATE_TRY(partition->TakeArrivingLfsFile(call.from, digest));
      continue;
    }
    QUORATE_TRY(AwaitLfsRecord(partition->transactions(), digest));
    QUORATE_TRY(partition->EnsureLfsFile(digest));
  }
  return std::string();
}

Result<std::string> ReadPackPiece(const PartitionRegistry& registry,
                                  const internal::ReadPieceRequest& call) {
  const auto partition = QUORATE_TRY(FindWithObjects(registry, PartitionId{call.holder}));
  return ReadPart(partition->objects(), call.name, call.offset, call.length);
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

void AnswerQuiesce(const PartitionRegistry& registry, const Call& call, Respond respond) {
  proto::QuiesceRequest request;
  const auto partition = request.ParseFromString(call.request)
                             ? registry.Find(PartitionId{request.partition()})
                             : nullptr;
  if (partition == nullptr) {
    std::move(respond)(NotOpen());
    return;
  }
  partition->Quiesce(ReplicaId{request.leader()}, Term{request.term()}, Lsn{request.last()},
                     [respond = std::move(respond)](const Status& quiesced) mutable {
                       std::move(respond)(EmptyResponse(quiesced));
                     });
}

void AnswerCommit(const PartitionRegistry& registry, TaskGroup& tasks, env::StrandPool& remote,
                  const Call& forwarded, Respond answer) {
  std::optional<internal::CommitRequest> call =
      DecodeFields<internal::CommitRequest>(forwarded.request);
  const std::shared_ptr<Partition> partition =
      call ? registry.Find(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr || partition->replica() != call->leader) {
    std::move(answer)(call ? NotOpen() : MalformedCall(internal::kCommit));
    return;
  }
  // The holds keep packs and LFS files until the entry does. They end before the partition.
  struct Held {
    std::shared_ptr<Partition> partition;
    std::vector<std::shared_ptr<const void>> files{};
  };
  const auto held = std::make_shared<Held>(Held{.partition = partition});
  auto fetch = [ticket = tasks.Enter(), &tasks, &remote, from = forwarded.from, held](
                   std::vector<objects::NamedPack> packs, Callback<Status> done) {
    for (const objects::NamedPack& pack : packs) {
      if (held->partition->has_objects()) {
        held->files.push_back(held->partition->objects().HoldSidePack(pack));
      }
    }
    tasks.Post(remote, [from, held, packs = std::move(packs), done = std::move(done)]() mutable {
      std::move(done)(held->partition->TakePacks(from, packs));
    });
  };
  partition->transactions().CommitForwarded(
      std::move(call->transaction), std::move(fetch),
      [held, answer = std::move(answer)](std::string done) mutable {
        std::move(answer)(std::move(done));
      });
}

}  // namespace

void RegisterPartitionCalls(RpcServer& rpc, const NodeEnv& env, const PartitionRegistry& registry) {
  rpc.HandleLater({internal::kCommit}, Pool::kNone,
                  [&registry, &rpc, &remote = env.remote](const Call& call, Respond respond) {
                    AnswerCommit(registry, rpc.tasks(), remote, call, std::move(respond));
                  });
  rpc.HandleLater({internal::kQuiesce}, Pool::kNone,
                  [&registry](const Call& call, Respond respond) {
                    AnswerQuiesce(registry, call, std::move(respond));
                  });
  rpc.Handle({internal::kOrderPacks}, Pool::kRemote,
             [&registry](const Call& call) { return TakePacks(registry, call); });
  rpc.HandleLimited(
      {internal::kOrderLfsFiles, internal::kTakeArrivingLfsFiles, internal::kRepairLfsFiles},
      "remote/lfs", kLfsCopiesMax, [&registry](const Call& call) {
        return call.method == internal::kOrderLfsFiles ? TakePacks(registry, call)
                                                       : CopyLfsFiles(registry, call);
      });
  rpc.HandleFields<internal::ReadPieceRequest>(
      internal::kReadPackPiece, Pool::kStorage,
      [&registry](const auto& call, NodeId) { return ReadPackPiece(registry, call); });
  rpc.Handle({internal::kTransferLeadership}, Pool::kWatch,
             [&registry](const Call& call) { return PassLeadership(registry, call.request); });
}

Status AskToTransferLeadership(peer::Links& links, PartitionId partition, ReplicaId leader,
                               ReplicaId to) {
  QUORATE_TRY(internal::WaitForCall(
      links, NodeOf(leader), internal::kTransferLeadership,
      EncodeFields(internal::TransferLeadershipRequest{.partition = partition, .to = to}),
      kPartitionCallTimeout));
  return Ok();
}

void SendAboutReplica(peer::Links& links, NodeId to, std::string_view method, PartitionId partition,
                      ReplicaId replica) {
  links.Call(to, peer::Channel::kCalls, std::string(method),
             EncodeFields(internal::DropReplicaRequest{.partition = partition, .replica = replica}),
             kPartitionCallTimeout, [](const Result<std::string>&) {});
}

void ReportDamage(peer::Links& links, NodeId source, PartitionId partition) {
  proto::PartitionRequest request;
  request.set_partition(partition.value);
  links.Call(source, peer::Channel::kCalls, std::string(internal::kSuspectReplica),
             request.SerializeAsString(), kPartitionCallTimeout, [](const Result<std::string>&) {});
}

}  // namespace quorate::cluster
