#include "cluster/sleep/hibernation.h"

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kSleepTimeout(10);
constexpr std::size_t kWokenMax = 150;  // In one round.
// After the last request of a client here, unless idle repositories are closed earlier.
constexpr std::chrono::nanoseconds kAwakeAtLeast = std::chrono::seconds(30);
// The same on a node with too many open repositories. A Git command makes several requests.
constexpr std::chrono::nanoseconds kAwakeIfCrowded = std::chrono::seconds(1);

}  // namespace

Hibernation::Hibernation(const Deps& deps) : deps_(deps), awake_(kAwakeAtLeast) {
}

void Hibernation::PutToSleep(std::chrono::nanoseconds unused_since) {
  awake_ = std::min(kAwakeAtLeast, deps_.env.clock.Monotonic() - unused_since);
  for (const PartitionId id : deps_.repositories.ListUnused(unused_since)) {
    TrySleep(id, unused_since, internal::kSleep);
  }
}

void Hibernation::WakeForReturned() {
  std::vector<PartitionId> woken;
  {
    const MutexLock lock(mutex_);
    for (auto& [node, partitions] : left_behind_) {
      while (!partitions.empty() && woken.size() < kWokenMax && deps_.links.Reaches(node) &&
             !deps_.health.FullAt(node)) {
        woken.push_back(partitions.extract(partitions.begin()).value());
      }
    }
  }
  for (const PartitionId partition : woken) {
    deps_.repositories.Wake(partition);
  }
}

void Hibernation::Forget(PartitionId deleted) {
  const MutexLock lock(mutex_);
  for (auto& [node, partitions] : left_behind_) {
    partitions.erase(deleted);
  }
}

void Hibernation::Evict() {
  std::size_t surplus = deps_.repositories.CountSurplus();
  if (surplus == 0) {
    return;
  }
  deps_.env.rest->Disturb();
  const std::chrono::nanoseconds unused_since = deps_.env.clock.Monotonic() - kAwakeIfCrowded;
  for (const PartitionId id : deps_.repositories.ListUnused(unused_since)) {
    const std::shared_ptr<Partition> partition = FindOpen(id);
    if (partition == nullptr) {
      continue;
    }
    const NodeId leader = NodeOf(partition->transactions().members().leader);
    const bool sleeps =
        leader == self()
            ? TrySleep(id, unused_since, internal::kSleepEarly)
            : deps_.links.Reaches(leader) &&
                  internal::WaitForCall(deps_.links, leader, internal::kAskForSleep,
                                        EncodeFields(internal::SleepRequest{
                                            .partition = partition->id(), .applied = {}}),
                                        kSleepTimeout)
                      .has_value();
    if (sleeps && --surplus == 0) {
      return;
    }
  }
}

std::shared_ptr<Partition> Hibernation::FindOpen(PartitionId id) const {
  return deps_.catalog.FindName(id) ? deps_.registry.Find(id) : nullptr;
}

bool Hibernation::TrySleep(PartitionId id, std::chrono::nanoseconds unused_since,
                           std::string_view method) {
  const std::shared_ptr<Partition> partition = FindOpen(id);
  if (partition == nullptr || !partition->transactions().status().leading ||
      !partition->has_others() || partition->is_deleted() ||
      deps_.repositories.IsUsedSince(id, unused_since) ||
      !deps_.placement.IsStillComplete(partition->id()) || deps_.placement.Feeds(id) ||
      !deps_.publisher.IsPublished(*partition)) {
    return false;
  }
  const Partition::Group group = partition->DescribeGroup();
  const bool everywhere =
      std::ranges::all_of(group.progress, [&group](const consensus::PeerProgress& peer) {
        return !peer.recent_active || peer.matched == group.last;
      });
  // The members are asked first, so that none is closed only to be opened again.
  if (!group.leading || !group.settled || !everywhere || group.applied != group.last ||
      !AllAgree(partition->id(), group, method, /*close=*/false)) {
    return false;
  }
  // A group with a far member does not stay quiesced. A heartbeat would open the members that have closed.
  partition->SuspendTicks();
  const absl::Cleanup resume = [&partition] { partition->ResumeTicks(); };
  // A client may open a near member again before a far one has answered.
  if (!AllAgree(partition->id(), group, method, /*close=*/true) || !partition->is_suspended()) {
    return false;
  }
  for (const consensus::PeerProgress& peer : group.progress) {
    if (peer.matched < group.last && !QUORATE_INJECTED(injected_bugs, forget_left_behind)) {
      const MutexLock lock(mutex_);
      left_behind_[NodeOf(peer.id)].insert(partition->id());
    }
  }
  // If a client has come meanwhile, its requests wake the others.
  const Status closed = deps_.repositories.CloseUnused(id, unused_since);
  // GroupWaker may have passed it by while it was open, because of a change that came now.
  if (!deps_.placement.IsStillComplete(partition->id())) {
    deps_.repositories.Wake(partition->id());
  }
  return closed.has_value();
}

bool Hibernation::AllAgree(PartitionId partition, const Partition::Group& group,
                           std::string_view method, bool close) {
  const std::string request = EncodeFields(
      internal::SleepRequest{.partition = partition, .applied = group.applied, .close = close});
  std::vector<NodeId> others;
  for (const consensus::PeerProgress& peer : group.progress) {
    if (const NodeId node = NodeOf(peer.id); node != self() && deps_.links.Reaches(node)) {
      others.push_back(node);
    }
  }
  bool agree = true;
  for (auto& [node, answer] :
       internal::CallAll(deps_.links, others, method, request, kSleepTimeout)) {
    agree = answer.get().has_value() && agree;
  }
  return agree;
}

Result<std::string> Hibernation::Answer(std::string_view method, const std::string& request) {
  const auto call = DecodeFields<internal::SleepRequest>(request);
  const auto partition = call ? FindOpen(call->partition) : std::shared_ptr<Partition>();
  if (partition == nullptr) {
    // A source that closes stops making packs for the copy, and no longer protects its files from a repack.
    // Copies that wait in line here do not count: there may be more of them than a node can keep open.
    if (call && std::ranges::count(deps_.provisioner.Transfers(), call->partition,
                                   &TransferDescription::partition) > 0) {
      return Error(Code::kUnavailable, "this replica is being copied");
    }
    return std::string();  // It sleeps.
  }
  const std::chrono::nanoseconds before =
      deps_.env.clock.Monotonic() - (method == internal::kSleep ? awake_.load() : kAwakeIfCrowded);
  if (method == internal::kAskForSleep) {
    return TrySleep(call->partition, before, internal::kSleepEarly)
               ? std::string()
               : Result<std::string>(Error(Code::kUnavailable, "the group stays awake"));
  }
  if (partition->transactions().status().applied < call->applied && !deps_.health.FullHere()) {
    return Error(Code::kUnavailable, "this replica has not applied everything");
  }
  if (!call->close) {
    return deps_.repositories.IsUsedSince(call->partition, before)
               ? Result<std::string>(Error(Code::kUnavailable, "the repository is in use"))
               : std::string();
  }
  QUORATE_TRY(deps_.repositories.CloseUnused(call->partition, before));
  deps_.lagging.NoteAsleep(call->partition);
  return std::string();
}

void Hibernation::Register(RpcServer& rpc) {
  rpc.Handle({internal::kSleep, internal::kSleepEarly, internal::kAskForSleep}, Pool::kRemote,
             [this](const Call& call) { return Answer(call.method, call.request); });
}

}  // namespace quorate::cluster
