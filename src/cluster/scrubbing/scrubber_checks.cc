// Scrubber::Confirm() checks the suspects that scrubber.cc has noted, and has the damaged ones repaired.
#include <algorithm>
#include <utility>

#include "cluster/repositories/open_now.h"
#include "cluster/scrubbing/scrubber.h"
#include "env/device_error.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

// Between two checks of a replica that stays damaged. Each reads everything on all its nodes.
constexpr std::chrono::nanoseconds kPauseMin = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kPauseMax = std::chrono::hours(6);
// Each attempt holds up the pushes of the group for a moment.
constexpr std::chrono::minutes kPauseAfterHandOver(1);
// Confirm() checks new suspects without a pause for so long.
constexpr std::chrono::seconds kConfirmingMax(5);
constexpr std::chrono::seconds kSmallCopyTakes(2);

Error BeingReplaced() {
  return {Code::kUnavailable, "the replica is being replaced"};
}

}  // namespace

// A reader or a check may have met other damage too, so only a new check ends their verdicts.
void Scrubber::Relink() {
  const std::vector<StorageId> relinked = damaged_packs_.Relink(cancel_.get_token());
  if (relinked.empty()) {
    return;
  }
  deps_.on_indexes_discarded();  // Cached answers may have the damaged bytes.
  MutexLock lock(mutex_);
  for (const StorageId storage_id : relinked) {
    const auto suspect = suspects_.find(storage_id);
    if (suspect != suspects_.end() && suspect->second.verdict.unchecked) {
      suspects_.erase(suspect);
      Divert(PartitionOf(storage_id));
    } else if (suspect != suspects_.end()) {
      suspect->second.due = suspect->second.pause = {};
    }
  }
  lock.Unlock();
  Save();
}

Status Scrubber::Confirm() {
  ForgetDeleted();
  Save();
  HandOver();
  if (const MutexLock lock(mutex_); !suspects_.empty()) {
    deps_.env.rest->Disturb();
  }
  const std::chrono::nanoseconds end = deps_.env.clock.Monotonic() + kConfirmingMax;
  Status failure = Ok();
  for (bool goes_on = true; goes_on;) {
    Relink();
    const std::optional<StorageId> storage_id = FindDue();
    if (!storage_id) {
      break;
    }
    const Result<bool> damaged = IsStillDamaged(*storage_id);
    goes_on = Conclude(*storage_id, damaged);
    Save();
    AwaitCopy(*storage_id);
    goes_on = goes_on && deps_.env.clock.Monotonic() < end && !cancel_.stop_requested();
    failure = damaged ? failure : Status(damaged.error());
  }
  return failure;
}

void Scrubber::ForgetDeleted() {
  const MutexLock lock(mutex_);
  std::erase_if(disputed_, [this](StorageId storage_id) { return !FindFormat(storage_id); });
  for (auto next = suspects_.begin(); next != suspects_.end();) {
    const StorageId storage_id = next->first;
    const bool has_verdict = next->second.verdict.damage != KnownDamage::kNone;
    if (FindFormat(storage_id) || (has_verdict && HasData(storage_id))) {
      ++next;
    } else {
      next = suspects_.erase(next);
      Divert(PartitionOf(storage_id));
    }
  }
}

// A diverted leader neither archives nor sends webhooks, and no other node does that for it.
void Scrubber::HandOver() {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  std::map<StorageId, std::vector<NodeId>> diverted;
  std::map<PartitionId, std::vector<NodeId>> better_in_family;  // For those that await their check.
  const auto family_of = [this](StorageId storage_id) {
    return deps_.catalog.FindFirstOrigin(PartitionOf(storage_id));
  };
  {
    const MutexLock lock(mutex_);
    for (const auto& [storage_id, suspect] : suspects_) {
      if (suspect.verdict.diverts() && suspect.hand_over_due <= now && FindFormat(storage_id)) {
        diverted.emplace(storage_id, suspect.better);
      }
      if (!suspect.better.empty()) {
        better_in_family.emplace(family_of(storage_id), suspect.better);
      }
    }
  }
  for (const auto& [storage_id, better] : diverted) {
    if (deps_.checks.HandOver(PartitionOf(storage_id),
                              better.empty() ? better_in_family[family_of(storage_id)] : better)) {
      Change(storage_id,
             [now](Suspect& suspect, bool) { suspect.hand_over_due = now + kPauseAfterHandOver; });
    }
  }
}

// An unchecked suspect waits while a relative is replaced, so that it can link the new files.
std::optional<StorageId> Scrubber::FindDue() const {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  const MutexLock lock(mutex_);
  std::set<StorageId> waiting;
  for (const auto& [storage_id, suspect] : suspects_) {
    if (suspect.relatives_wait_until > now && !waiting.contains(storage_id) &&
        FindFormat(storage_id)) {
      const std::vector<StorageId> relatives = ListRelatives(storage_id);
      waiting.insert(relatives.begin(), relatives.end());
    }
  }
  std::optional<StorageId> next;
  std::chrono::nanoseconds earliest = now + std::chrono::nanoseconds(1);
  for (const auto& [storage_id, suspect] : suspects_) {
    const bool may_wait = suspect.verdict.damage == KnownDamage::kNone || suspect.verdict.unchecked;
    if (suspect.due < earliest && !(may_wait && waiting.contains(storage_id)) &&
        FindFormat(storage_id)) {
      next = storage_id;
      earliest = suspect.due;
    }
  }
  return next;
}

// The check itself has recorded what it found. A reader may have met damage since. Returns false after a repeated check
// that has changed nothing.
bool Scrubber::Conclude(StorageId storage_id, const Result<bool>& damaged) {
  const MutexLock lock(mutex_);
  Suspect& suspect = suspects_[storage_id];
  if (damaged && !*damaged && suspect.verdict.damage == KnownDamage::kNone) {
    suspects_.erase(storage_id);
    return true;
  }
  const bool unreadable = !damaged && !env::IsShortage(damaged) &&
                          (damaged.error().code() == Code::kInternal ||
                           damaged.error().code() == Code::kResourceExhausted);
  if (unreadable) {
    suspect.verdict.damage = std::max(suspect.verdict.damage, KnownDamage::kUnreadable);
  }
  if (((damaged && *damaged) || unreadable) && !std::exchange(suspect.logged, true)) {
    deps_.env.logger.Fail(
        "damaged replica not replaced",
        {{"partition", PartitionOf(storage_id).value},
         {"reason", unreadable ? damaged.error().message()
                               : "no other replica is intact, or one does not answer"}});
  }
  const bool is_first = suspect.pause.count() == 0;
  suspect.pause = std::clamp(2 * suspect.pause, kPauseMin, kPauseMax);
  suspect.due = deps_.env.clock.Monotonic() + suspect.pause;
  return is_first;
}

// If the other nodes have the objects in other packs, each relative needs a copy of its own. None waits for a period.
void Scrubber::AwaitCopy(StorageId storage_id) {
  if (VerdictOn(PartitionOf(storage_id)).fenced && damaged_packs_.HasOtherThan(storage_id)) {
    deps_.repair_soon();
    env::RetryUntil({.pause = std::chrono::milliseconds(10),
                     .timeout = kSmallCopyTakes,
                     .cancelled = env::OnStop(cancel_.get_token())},
                    [&] { return !FindFormat(storage_id); });
  }
}

// Opening comes first: it installs the packs again that a power cut has torn.
Result<bool> Scrubber::IsStillDamaged(StorageId storage_id) {
  const PartitionId partition = PartitionOf(storage_id);
  Result<std::shared_ptr<Repository>> opened = internal::OpenNow(deps_.repositories, partition);
  if (!opened && env::IsDeviceError(opened.error()) &&
      deps_.checks.GiveUpUnreadable(partition, opened.error(), cancel_.get_token())) {
    return BeingReplaced();
  }
  const std::shared_ptr<Repository> repository = QUORATE_TRY(std::move(opened));
  const CheckReport report =
      QUORATE_TRY(deps_.checks.Run(*repository, {.cancelled = cancel_.get_token()}));
  if (report.replace_here) {
    deps_.checks.GiveUp(*repository);
    return BeingReplaced();
  }
  return report.replicas.front().found.found > 0;
}

}  // namespace quorate::cluster
