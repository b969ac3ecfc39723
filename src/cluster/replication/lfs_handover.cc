#include "cluster/replication/lfs_handover.h"

#include <chrono>
#include <memory>

#include "cluster/partition/partition.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "cluster/transfer/transfer.h"
#include "git/object/lfs_pointer.h"
#include "objects/lfs_store.h"
#include "proto/cluster.pb.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kOfferedAtOnce = 64;
constexpr std::chrono::hours kLfsOfferTimeout(6);
constexpr std::chrono::seconds kHandoverStepTimeout(30);

// With a new snapshot each time, because purged bytes stay on the disk while one is held.
Result<bool> RecordsLfsFile(Partition& partition, const Sha256Digest& id) {
  const txn::Snapshot snapshot = QUORATE_TRY(partition.transactions().LocalSnapshot());
  return txn::KeepsLfsBytes(snapshot, id);
}

}  // namespace

void LfsHandover::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::OfferLfsFilesRequest>(
      internal::kOfferLfsFiles, Pool::kRemote, [this](const auto& request, NodeId from) {
        return Take(from, StorageId{request.number()},
                    Ids(request.ids().begin(), request.ids().end()));
      });
  rpc.HandleFields<internal::ReadPieceRequest>(
      internal::kReadOfferedLfsFile, Pool::kStorage,
      [this](const auto& request, NodeId) -> Result<std::string> {
        const auto id = git::ParseLfsId(request.name);
        if (!id) {
          return MalformedCall(internal::kReadOfferedLfsFile);
        }
        return ReadOffered(StorageId{request.holder}, *id, request.offset, request.length);
      });
}

// It lists the folder, because the records of the former replica may be gone.
Status LfsHandover::HandOver(StorageId storage_id, const std::vector<NodeId>& voters) {
  const std::string top = deps_.data.partition(storage_id) + "/lfs/";
  const Result<std::vector<std::string>> folders = deps_.env.files.List(top);
  if (!folders) {
    return folders.error().code() == Code::kNotFound ? Ok() : Status(folders.error());
  }
  Ids ids;
  for (const std::string& folder : *folders) {
    if (folder.size() != 2) {
      continue;
    }
    for (const std::string& name : QUORATE_TRY(deps_.env.files.List(top + folder))) {
      if (git::ParseLfsId(name)) {
        ids.push_back(name);
      }
      if (ids.size() == kOfferedAtOnce) {
        QUORATE_TRY(OfferToAny(voters, storage_id, ids));
        ids.clear();
      }
    }
  }
  return ids.empty() ? Ok() : OfferToAny(voters, storage_id, ids);
}

Status LfsHandover::OfferToAny(const std::vector<NodeId>& voters, StorageId storage_id,
                               const Ids& ids) {
  Status result = Error(Code::kUnavailable, "no voter is known");
  for (const NodeId voter : voters) {
    const Result<std::string> answer = Offer(voter, storage_id, ids);
    if (answer) {
      return Ok();
    }
    result = answer.error();
  }
  return result;
}

Result<std::string> LfsHandover::Offer(NodeId voter, StorageId storage_id, const Ids& ids) {
  if (voter == self()) {
    return Take(voter, storage_id, ids);
  }
  proto::OfferLfsFilesRequest request;
  request.set_number(storage_id.value);
  request.mutable_ids()->Add(ids.begin(), ids.end());
  return internal::WaitForCall(deps_.links, voter, internal::kOfferLfsFiles,
                               request.SerializeAsString(), kLfsOfferTimeout);
}

// This function never fails with kInvalidArgument, because a node of 0.4.0 would then delete the files that it offers.
Result<std::string> LfsHandover::Take(NodeId from, StorageId storage_id, const Ids& ids) {
  const std::shared_ptr<Partition> partition = deps_.registry.Find(PartitionOf(storage_id));
  // A missing record is evidence only on a member that has everything which was committed.
  if (partition == nullptr || !partition->has_objects() ||
      !internal::WaitUntilCurrent(partition->transactions(), kHandoverStepTimeout)) {
    return Error(Code::kUnavailable, "the replica is not open here, or is not current");
  }
  for (const std::string& hex : ids) {
    const auto id = git::ParseLfsId(hex);
    const Status taken = id ? TakeOne(*partition, from, storage_id, *id)
                            : Status(MalformedCall(internal::kOfferLfsFiles));
    if (!taken) {
      return Error(Code::kUnavailable, taken.error().message());
    }
  }
  return std::string();
}

Status LfsHandover::TakeOne(Partition& partition, NodeId from, StorageId storage_id,
                            const Sha256Digest& id) {
  if (!QUORATE_TRY(RecordsLfsFile(partition, id))) {
    return Ok();
  }
  if (Status intact = partition.EnsureLfsFile(id);
      intact || intact.error().code() != Code::kCorruption) {
    return intact;
  }
  Transfer transfer = partition.NewTransfer(
      {.node = from, .method = internal::kReadOfferedLfsFile, .holder = storage_id.value});
  Status taken =
      partition.ReplaceLfsFile(id, from, [&](std::uint64_t offset) -> Result<std::string> {
        if (partition.stopping().stop_requested()) {
          return Error(Code::kCancelled, "the partition is being closed");
        }
        return from == self() ? ReadOffered(storage_id, id, offset, internal::kPieceBytesMax)
                              : transfer.Read(id.ToHex(), offset);
      });
  // kCorruption: the offered file was read to its end, and has other bytes, too.
  return !taken && taken.error().code() == Code::kCorruption ? Ok() : taken;
}

Result<std::string> LfsHandover::ReadOffered(StorageId storage_id, const Sha256Digest& id,
                                             std::uint64_t offset, std::uint64_t length) const {
  return deps_.env.files.ReadRange(
      deps_.data.partition(storage_id) + "/" + objects::NameOfLfsFile(id), offset, length);
}

}  // namespace quorate::cluster
