#include "cluster/partition/lagging_replicas.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/meta/catalog.h"
#include "consensus/message.h"

namespace quorate::cluster {
namespace {

// Longer than the pause between two offers, or two elections.
constexpr std::chrono::seconds kStreakPauseMax(6);
// Then the replica tries to rest again, which may stop its group for some seconds.
constexpr std::chrono::minutes kNeededFor(1);
// Most copies and elections take less time.
constexpr std::chrono::seconds kLongStreak(2);
// Until then readers wait, so that the pack crosses the link only once.
constexpr std::chrono::seconds kLongWaitForPacks(10);
// For requests that began here before the disk was full.
constexpr std::chrono::seconds kPauseWhenFullFor(1);
// The repository may shrink, too.
constexpr std::chrono::minutes kTooLargeFor(10);
// From the leader's last notice until the removed replica is gone.
constexpr std::chrono::seconds kLeavesFor(20);
// Then a damaged replica asks the other nodes again.
constexpr std::chrono::seconds kServesDamagedFor(10);

}  // namespace

void LaggingReplicas::Streak::Note(std::chrono::nanoseconds now) {
  first = Continues(now) ? first : now;
  last = now;
}

bool LaggingReplicas::Streak::Continues(std::chrono::nanoseconds now) const {
  return now - last < kStreakPauseMax;
}

bool LaggingReplicas::Streak::IsLong(std::chrono::nanoseconds now) const {
  return Continues(now) && last - first >= kLongStreak;
}

LaggingReplicas::Lag LaggingReplicas::Find(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = lags_.find(partition);
  return found == lags_.end() ? Lag() : found->second;
}

LaggingReplicas::Lag& LaggingReplicas::Use(PartitionId partition) {
  any_ = true;
  return lags_[partition];
}

bool LaggingReplicas::Lags(PartitionId partition) const {
  const std::shared_ptr<Partition> open = AllKeepUp() ? nullptr : deps_.registry.Find(partition);
  if (open == nullptr) {
    return false;
  }
  const Lag lag = Find(partition);
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  if (lag.damaged && lag.serves_until <= now &&
      CountOthersWithSpace(open->transactions().members().voters) > 0) {
    return true;
  }
  if (open->fetches_for_log() && lag.packs.Continues(now) &&
      lag.packs.last - lag.packs.first >= kLongWaitForPacks) {
    return true;
  }
  const bool was_told = lag.offers.IsLong(now) || lag.leaves_until > now;
  return (was_told && !open->transactions().status().leading) || PausesForSpace(*open);
}

// A group that keeps electing needs this replica, although it does not seem so from here: the others may not reach each
// other, have a damaged replica, or have changed the members.
void LaggingReplicas::NoteElection(PartitionId partition) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const MutexLock lock(mutex_);
  Lag& lag = Use(partition);
  lag.elections.Note(now);
  if (lag.elections.IsLong(now)) {
    lag.needed_until = now + kNeededFor;
  }
}

bool LaggingReplicas::IsNeeded(const Partition& partition) const {
  const txn::TransactionManager::Members members = partition.transactions().members();
  const bool others_suffice = CountOthersWithSpace(members.voters) > members.voters.size() / 2 &&
                              Find(partition.id()).needed_until <= deps_.clock.Monotonic();
  // While a vote is exchanged, the former voters need a majority too.
  const bool is_outgoing = !members.Contains(partition.replica());
  return members.leader == partition.replica() || is_outgoing ||
         (!others_suffice && !QUORATE_INJECTED(injected_bugs, always_rest));
}

bool LaggingReplicas::PausesForSpace(const Partition& partition) const {
  return partition.id() != kMetaPartition && LacksSpace(partition.id()) && !IsNeeded(partition);
}

bool LaggingReplicas::Drops(Partition& partition, std::string_view message) {
  if (partition.fetches_for_log() &&
      std::ranges::count(partition.transactions().members().learners, partition.replica()) > 0) {
    const MutexLock lock(mutex_);
    Use(partition.id()).packs.Note(deps_.clock.Monotonic());
  }
  if (AllKeepUp() || !LacksSpace(partition.id()) || QUORATE_INJECTED(injected_bugs, never_rest)) {
    return false;
  }
  const auto header = consensus::PeekMessage(message);
  if (!header) {
    return false;
  }
  switch (static_cast<consensus::MessageType>(header->type)) {
    case consensus::MessageType::kRequestPreVote:
      NoteElection(partition.id());
      return false;
    case consensus::MessageType::kAppend:
    case consensus::MessageType::kHeartbeat:
    case consensus::MessageType::kSnapshot:
      if (deps_.health.FullHere().value_or(kPauseWhenFullFor) < kPauseWhenFullFor ||
          !PausesForSpace(partition)) {
        return false;
      }
      partition.transactions().ExpectNoEntries();
      return true;
    default:
      return false;
  }
}

void LaggingReplicas::NoteOffer(PartitionId partition) {
  MutexLock lock(mutex_);
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  Streak& offers = Use(partition).offers;
  offers.Note(now);
  const bool is_long = offers.IsLong(now);
  lock.Unlock();
  if (const std::shared_ptr<Partition> open = is_long ? deps_.registry.Find(partition) : nullptr) {
    open->transactions().ExpectNoEntries();
  }
}

void LaggingReplicas::NoteCopied(PartitionId partition) {
  const MutexLock lock(mutex_);
  Lag& lag = Use(partition);
  lag.offers = {};
  lag.leaves_until = lag.leaves_unopened ? lag.leaves_until : std::chrono::nanoseconds(0);
  lag.too_large = 0;
  lag.damaged = false;
}

void LaggingReplicas::NoteDamaged(PartitionId partition, bool damaged) {
  const MutexLock lock(mutex_);
  Use(partition).damaged = damaged;
}

void LaggingReplicas::NoteNoOtherServes(PartitionId partition) {
  const MutexLock lock(mutex_);
  if (const auto found = lags_.find(partition); found != lags_.end() && found->second.damaged) {
    found->second.serves_until = deps_.clock.Monotonic() + kServesDamagedFor;
  }
}

std::chrono::nanoseconds LaggingReplicas::NoteLeaving(PartitionId partition) {
  const bool is_open = deps_.registry.Find(partition) != nullptr;
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const MutexLock lock(mutex_);
  Lag& lag = Use(partition);
  lag.leaves_since = lag.leaves_until > now ? lag.leaves_since : now;
  lag.leaves_unopened = !is_open;
  lag.leaves_until = now + kLeavesFor;
  return now - lag.leaves_since;
}

void LaggingReplicas::NoteAsleep(PartitionId partition) {
  const MutexLock lock(mutex_);
  if (const auto lag = lags_.extract(partition); lag && lag.mapped().damaged) {
    Use(partition).damaged = true;
  }
}

void LaggingReplicas::NoteTooLarge(PartitionId partition, std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  Lag& lag = Use(partition);
  lag.too_large = bytes;
  lag.too_large_at = deps_.clock.Monotonic();
}

std::uint64_t LaggingReplicas::SpaceForCopy(PartitionId partition) const {
  const std::shared_ptr<Partition> open = deps_.registry.Find(partition);
  if (shrinking_.load() == partition || (open != nullptr && IsNeeded(*open))) {
    return deps_.guard.LastSpareInNeed();
  }
  return deps_.health.FullHere() ? 0 : deps_.guard.LastSpare();
}

bool LaggingReplicas::MayCopy(PartitionId partition) const {
  return SpaceForCopy(partition) > Find(partition).too_large;
}

bool LaggingReplicas::MustShrink(PartitionId partition) const {
  if (shrinking_.load() != partition || deps_.guard.LastSpare() > 0) {
    return false;
  }
  const std::shared_ptr<Partition> open = deps_.registry.Find(partition);
  return open == nullptr || !IsNeeded(*open);
}

bool LaggingReplicas::LacksSpace(PartitionId partition) const {
  return deps_.health.FullHere() || IsTooLarge(partition);
}

bool LaggingReplicas::IsTooLarge(PartitionId partition) const {
  return Find(partition).too_large > deps_.guard.LastSpare();
}

std::size_t LaggingReplicas::CountOthersWithSpace(const std::vector<ReplicaId>& voters) const {
  return static_cast<std::size_t>(std::ranges::count_if(NodesOf(voters), [this](NodeId node) {
    return node != deps_.self && deps_.links.IsAlive(node) && !deps_.health.FullAt(node);
  }));
}

Status LaggingReplicas::CheckMajorityHasSpace(const txn::TransactionManager& group) const {
  if (!deps_.health.table().IsAnyFull()) {
    return Ok();
  }
  const std::vector<ReplicaId> voters = group.members().voters;
  const auto full = std::ranges::find_if(
      voters, [this](ReplicaId voter) { return deps_.health.FullAt(NodeOf(voter)).has_value(); });
  const auto own = static_cast<std::size_t>(std::ranges::count(voters, deps_.self, NodeOf));
  if (full == voters.end() || CountOthersWithSpace(voters) + own > voters.size() / 2) {
    return Ok();
  }
  return Error(
      Code::kResourceExhausted,
      fmt::format("disk is almost full on node {}, and too few other nodes can take the push",
                  NodeOf(*full).value));
}

void LaggingReplicas::Expire() {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const MutexLock lock(mutex_);
  for (auto& [partition, lag] : lags_) {
    lag.too_large = now - lag.too_large_at > kTooLargeFor ? 0 : lag.too_large;
  }
  std::erase_if(lags_, [this, now](const auto& one) {
    const Lag& lag = one.second;
    const bool needed = lag.needed_until > now && deps_.health.FullHere();
    return !lag.damaged && lag.too_large == 0 && !needed && lag.leaves_until <= now &&
           !lag.offers.Continues(now) && !lag.elections.Continues(now) && !lag.packs.Continues(now);
  });
  any_ = !lags_.empty();
}

}  // namespace quorate::cluster
