#include "cluster/group_sleep.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "cluster/internal/calls.h"
#include "cluster/internal/wait_for_call.h"
#include "cluster/partition.h"
#include "cluster/replica_ids.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kPatience(10);
// After the last request of a client here, unless idle repositories are closed earlier.
constexpr std::chrono::nanoseconds kAwakeAtLeast = std::chrono::seconds(30);

}  // namespace

GroupSleep::GroupSleep(const Deps& deps) : deps_(deps), awake_(kAwakeAtLeast) {
}

// A group that nobody uses costs nothing once all its replicas are closed. Its leader asks the others
// to close theirs first. Any of them may refuse, because its clients read there; messages then open the
// closed ones again.
void GroupSleep::PutToSleep(std::chrono::nanoseconds unused_since) {
  awake_ = std::min(kAwakeAtLeast, deps_.env.clock.Monotonic() - unused_since);
  for (const std::string& name : deps_.repositories.ListUnused(unused_since)) {
    const std::optional<DirectoryRecord> record = deps_.directory.Find(name);
    const auto partition =
        record ? deps_.registry.Find(record->partition) : std::shared_ptr<Partition>();
    if (partition == nullptr || !deps_.placement.IsStillComplete(partition->id()) ||
        !partition->has_others() || !partition->transactions().status().leading) {
      continue;
    }
    const Partition::Group group = partition->DescribeGroup();
    const bool everywhere =
        std::ranges::all_of(group.progress, [&group](const consensus::PeerProgress& peer) {
          return !peer.recent_active || peer.matched == group.last;
        });
    if (!group.settled || !everywhere || group.applied != group.last) {
      continue;
    }
    const auto all_agree = [&](bool close) {
      const std::string request = EncodeFields(internal::SleepCall{
          .partition = partition->id(), .applied = group.applied, .close = close});
      return std::ranges::all_of(group.progress, [&](const consensus::PeerProgress& peer) {
        const NodeId node = NodeOf(peer.id);
        return node == self() || !deps_.links.IsAlive(node) ||
               internal::WaitForCall(deps_.links, node, peer::Channel::kCalls, internal::kSleep,
                                     request, kPatience)
                   .has_value();
      });
    };
    // Asked first, so that none is closed only to be opened again.
    if (all_agree(/*close=*/false) && all_agree(/*close=*/true)) {
      // If a client has come meanwhile, its requests wake the others.
      static_cast<void>(deps_.repositories.CloseUnused(name, unused_since));
      // OpenClosed() may have passed it by while it was open, because of a change that came now.
      if (!deps_.placement.IsStillComplete(record->partition)) {
        deps_.repositories.Open(name, [](const auto&) {});
      }
    }
  }
}

Result<std::string> GroupSleep::Answer(const std::string& request) {
  const auto call = DecodeFields<internal::SleepCall>(request);
  const auto partition = call ? deps_.registry.Find(call->partition) : std::shared_ptr<Partition>();
  const std::optional<std::string> name =
      call ? deps_.directory.FindName(call->partition) : std::optional<std::string>();
  if (partition == nullptr || !name) {
    return std::string();  // It sleeps.
  }
  if (partition->transactions().status().applied < call->applied &&
      !deps_.lagging.LacksRoom(call->partition)) {
    return Error(Code::kUnavailable, "this replica has not applied everything");
  }
  const std::chrono::nanoseconds before = deps_.env.clock.Monotonic() - awake_.load();
  if (!call->close) {
    return deps_.repositories.IsUsedSince(*name, before)
               ? Result<std::string>(Error(Code::kUnavailable, "the repository is in use"))
               : std::string();
  }
  QUORATE_TRY(deps_.repositories.CloseUnused(*name, before));
  return std::string();
}

}  // namespace quorate::cluster
