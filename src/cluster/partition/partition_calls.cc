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
#include "cluster/rpc/wait_for_call.h"
#include "objects/lfs_store.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kTransferTimeout(10);
constexpr int kLfsCopiesMax = 4;  // At once. Pushes need the other threads of the pool.

Error NotOpen() {
  return Error(Code::kUnavailable, "the replica is not open here");
}

Result<Sha256Digest> DigestOf(std::string_view raw) {
  Sha256Digest digest;
  if (raw.size() != digest.bytes.size()) {
    return Error(Code::kInvalidArgument, "a digest has the wrong size");
  }
  std::ranges::copy(raw, digest.bytes.begin());
  return digest;
}

Result<std::string> TakePacks(const PartitionRegistry& registry, NodeId from,
                              std::string_view method, const std::string& request) {
  const auto call = DecodeFields<internal::TakePacksRequest>(request);
  const auto partition = call ? registry.Find(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr || !partition->has_objects()) {
    return NotOpen();
  }
  std::vector<objects::NamedPack> packs;
  const auto kind =
      method == internal::kTakePacks ? objects::PackKind::kObjects : objects::PackKind::kLfsFile;
  for (const std::string& raw : call->digests) {
    const Sha256Digest digest = QUORATE_TRY(DigestOf(raw));
    if (method == internal::kTakeArrivingLfsFiles) {
      QUORATE_TRY(partition->TakeArrivingLfsFile(from, digest));
    } else if (method == internal::kRepairLfsFiles) {
      QUORATE_TRY(partition->EnsureLfsFile(digest));
    } else {
      packs.push_back({.digest = digest, .kind = kind});
    }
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
                                           static_cast<objects::PackPart>(call->part), call->offset,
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
  // The holds keep LFS files until the entry does. They end before the partition.
  struct Held {
    std::shared_ptr<Partition> partition;
    std::vector<objects::LfsStore::Hold> files{};
  };
  const auto held = std::make_shared<Held>(Held{.partition = partition});
  auto fetch = [ticket = tasks.Enter(), &tasks, &remote, from = forwarded.from, held](
                   std::vector<objects::NamedPack> packs, Callback<Status> done) {
    for (const objects::NamedPack& pack : packs) {
      if (pack.kind == objects::PackKind::kLfsFile && held->partition->has_objects()) {
        held->files.push_back(held->partition->objects().lfs().HoldOne(pack.digest));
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
  const auto take = [&registry](const Call& call) {
    return TakePacks(registry, call.from, call.method, call.request);
  };
  rpc.Handle({internal::kTakePacks}, Pool::kRemote, take);
  rpc.HandleLimited(
      {internal::kTakeLfsFiles, internal::kTakeArrivingLfsFiles, internal::kRepairLfsFiles},
      "remote/lfs", kLfsCopiesMax, take);
  rpc.Handle({internal::kReadPack}, Pool::kStorage,
             [&registry](const Call& call) { return ReadPack(registry, call.request); });
  rpc.Handle({internal::kTransferLeadership}, Pool::kWatch,
             [&registry](const Call& call) { return PassLeadership(registry, call.request); });
}

Status AskToTransferLeadership(peer::Links& links, PartitionId partition, ReplicaId leader,
                               ReplicaId to) {
  QUORATE_TRY(internal::WaitForCall(
      links, NodeOf(leader), peer::Channel::kCalls, internal::kTransferLeadership,
      EncodeFields(internal::TransferLeadershipRequest{.partition = partition, .to = to}),
      kTransferTimeout));
  return Ok();
}

void ReportDamage(peer::Links& links, NodeId source, PartitionId partition) {
  proto::PartitionRequest request;
  request.set_partition(partition.value);
  links.Call(source, peer::Channel::kCalls, std::string(internal::kSuspectReplica),
             request.SerializeAsString(), kTransferTimeout, [](const Result<std::string>&) {});
}

}  // namespace quorate::cluster
