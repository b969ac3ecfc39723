#include "cluster/partition/removal_witness.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "git/object/lfs_pointer.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kWitnessCatchUp(5);
constexpr int kWitnessesMax = 2;  // At once on a node. Pushes need the other threads of the pool.
// For ConfirmRemovalRequest::since_unix_micros.
constexpr std::int64_t kSinceOfPurge = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kSinceWithoutAge = kSinceOfPurge - 1;

Status CheckWhatStays(Partition& partition, const Retention& retention, objects::Removal removal,
                      std::function<bool()> cancelled) {
  objects::ConnectivityRequest request =
      QUORATE_TRY(ConnectivityOf(partition.transactions().LocalSnapshot(), retention));
  request.fork = QUORATE_TRY(FindForkStart(QUORATE_TRY(partition.transactions().LocalSnapshot()),
                                           retention, partition.objects().has_inherited_objects()));
  request.removal = std::move(removal);
  request.cancelled = std::move(cancelled);
  return partition.objects().CheckConnectivity(request);
}

// Enough for a slow disk and a busy processor. A member that needs more only costs the leader a check of its own.
std::chrono::milliseconds TimeForWitness(const objects::StoreFigures& store) {
  constexpr std::uint64_t kObjectsPerSecond = 5'000;
  constexpr std::uint64_t kBytesPerSecond = 20 << 20;
  return 2 * kWitnessCatchUp +
         std::chrono::seconds(store.objects / kObjectsPerSecond + store.bytes / kBytesPerSecond);
}

std::string EncodeRemoval(PartitionId partition, const Retention& retention,
                          const objects::Removal& removal) {
  proto::ConfirmRemovalRequest request;
  request.set_partition(partition.value);
  if (retention.counts_age()) {
    request.set_last_old(retention.last_old.value);
  } else {
    request.set_since_unix_micros(retention.purges() ? kSinceOfPurge : kSinceWithoutAge);
  }
  request.set_archived(retention.archived.value);
  request.set_objects(removal.objects);
  for (const Sha256Digest& id : removal.lfs_files) {
    request.add_lfs_files(id.ToHex());
  }
  return request.SerializeAsString();
}

Result<objects::Removal> RemovalOf(const proto::ConfirmRemovalRequest& request) {
  objects::Removal removal{.objects = request.objects()};
  for (const std::string& hex : request.lfs_files()) {
    const std::optional<Sha256Digest> id = git::ParseLfsId(hex);
    if (!id) {
      return MalformedCall(internal::kConfirmRemoval);
    }
    removal.lfs_files.insert(*id);
  }
  return removal;
}

// Returns false if no other member can testify now.
Result<bool> AskOtherMembers(Partition& partition, const std::string& request,
                             const WitnessOptions& options) {
  const std::chrono::milliseconds timeout =
      TimeForWitness(QUORATE_TRY(partition.objects().Measure()));
  const txn::TransactionManager::Members members = partition.transactions().members();
  for (const NodeId node :
       NodesBut(NodeOf(partition.replica()), members.voters, members.learners)) {
    const auto gives_up = [&] {
      return options.stops_waiting() || options.cancelled() || !options.links->Reaches(node);
    };
    if (gives_up()) {
      continue;
    }
    internal::Answers answers =
        internal::CallAll(*options.links, {node}, internal::kConfirmRemoval, request, timeout);
    const auto response = internal::ParseResponse<proto::ConfirmRemovalResponse>(
        internal::AwaitAnswer(answers.at(node), gives_up));
    if (response && response->confirmed()) {
      return true;
    }
    if (response) {
      return Error(response->clock_differs() ? Code::kUnavailable : Code::kConflict,
                   fmt::format("node {} finds that {}", node.value, response->objection()));
    }
  }
  return false;
}

Result<Retention> RetentionOfRequest(const proto::ConfirmRemovalRequest& request) {
  const Lsn archived{request.archived()};
  switch (request.since_unix_micros()) {
    case 0:
      return Retention{.last_old = Lsn{request.last_old()}, .archived = archived};
    case kSinceWithoutAge:
      return Retention{.last_old = Retention::kIgnoresAge, .archived = archived};
    case kSinceOfPurge:
      return Retention{.last_old = Retention::kPurge, .archived = archived};
    default:  // The leader runs 0.4.0, and asks the next member.
      return Error(Code::kUnavailable, "this node judges no age by the time of day");
  }
}

Result<std::string> Testify(const PartitionRegistry& registry, const RpcServer& rpc,
                            const std::string& call) {
  proto::ConfirmRemovalRequest request;
  if (!request.ParseFromString(call)) {
    return MalformedCall(internal::kConfirmRemoval);
  }
  const std::shared_ptr<Partition> partition = registry.Find(PartitionId{request.partition()});
  if (partition == nullptr || !partition->has_objects()) {
    return Error(Code::kUnavailable, "the replica is not open here");
  }
  const Retention retention = QUORATE_TRY(RetentionOfRequest(request));
  // An earlier state lacks references that the plan had to respect.
  QUORATE_TRY(internal::WaitUntilCurrent(partition->transactions(), kWitnessCatchUp));
  objects::Removal removal = QUORATE_TRY(RemovalOf(request));
  const Status checked = CheckWhatStays(*partition, retention, std::move(removal),
                                        [&rpc, stopping = partition->stopping()] {
                                          return !rpc.is_open() || stopping.stop_requested();
                                        });
  if (!checked && checked.error().code() != Code::kConflict) {
    return checked.error();
  }
  proto::ConfirmRemovalResponse response;
  response.set_confirmed(checked.has_value());
  response.set_objection(checked ? "" : checked.error().message());
  return response.SerializeAsString();
}

}  // namespace

Status ConfirmRemoval(Partition& partition, const Retention& retention, objects::Removal removal,
                      const WitnessOptions& options) {
  if (options.links != nullptr && partition.has_others() &&
      QUORATE_TRY(
          AskOtherMembers(partition, EncodeRemoval(partition.id(), retention, removal), options))) {
    return Ok();
  }
  return CheckWhatStays(partition, retention, std::move(removal), options.cancelled);
}

void RegisterRemovalWitness(RpcServer& rpc, const PartitionRegistry& registry) {
  rpc.HandleLimited(
      {internal::kConfirmRemoval}, "remote/removals", kWitnessesMax,
      [&registry, &rpc](const Call& call) { return Testify(registry, rpc, call.request); });
}

}  // namespace quorate::cluster
