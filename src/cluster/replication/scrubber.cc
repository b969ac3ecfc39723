#include "cluster/replication/scrubber.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "cluster/common/overdue_jobs.h"
#include "cluster/repositories/open_now.h"
#include "cluster/rpc/proto_calls.h"
#include "env/device_error.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

// Between two checks of a replica that stays damaged. Each reads everything on all its nodes.
constexpr std::chrono::nanoseconds kPauseMin = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kPauseMax = std::chrono::hours(6);
// The check that has found the damage usually replaces the replica, too.
constexpr std::chrono::minutes kPauseForOtherCheck(1);
// Each attempt holds up the pushes of the group for a moment.
constexpr std::chrono::minutes kPauseAfterHandOver(1);
// A copy that cannot end must not keep the relatives of its replica from their repair.
constexpr std::chrono::minutes kRelativesWaitMax(10);

bool Diverts(const DamageVerdict& verdict) {
  return verdict.needs_copy() && !verdict.serves;
}

Error BeingReplaced() {
  return {Code::kUnavailable, "the replica is being replaced"};
}

void LogSuspicion(env::Logger& logger, PartitionId number, std::string_view reason) {
  logger.Warn("replica may be damaged",
              {{"partition", LocalRecords::PartitionOf(number).value}, {"reason", reason}});
}

}  // namespace

Scrubber::Scrubber(const Deps& deps)
    : deps_(deps),
      scanner_(DepsOfScanner(std::bind_front(&Scrubber::ListReplicas, this), nullptr)),
      family_scanner_(DepsOfScanner(std::bind_front(&Scrubber::TakeDoubtedRelatives, this),
                                    std::bind_front(&Scrubber::DoubtsRelatives, this))),
      audit_({.env = deps.env,
              .data = deps.data,
              .store = deps.store,
              .repositories = deps.repositories,
              .scrub_interval = deps.options.scrub_interval,
              .list_replicas = std::bind_front(&Scrubber::ListReplicas, this),
              .is_in_use = [this](PartitionId number) { return FindFormat(number).has_value(); }}) {
  // If the file is lost, a reader or the next pass finds the damage again.
  Result<DamageVerdicts> loaded = LoadSuspects(deps_.data.path(), deps_.env.files);
  if (!loaded) {
    deps_.env.logger.Warn("known damage not read", {{"reason", loaded.error().ToString()}});
    return;
  }
  const MutexLock saving(save_mutex_);
  const MutexLock lock(mutex_);
  saved_ = *std::move(loaded);
  for (const auto& [number, verdict] : saved_) {
    suspects_[number].verdict = verdict;
    if (verdict.damage != KnownDamage::kNone) {
      newly_damaged_.insert(number);  // The former process may not have finished the family.
    }
  }
}

PackScanner::Deps Scrubber::DepsOfScanner(std::function<std::vector<PartitionId>()> list_replicas,
                                          std::function<bool()> is_wanted) {
  return {.env = deps_.env,
          .data = deps_.data,
          .store = deps_.store,
          .interval = deps_.options.scrub_interval,
          .list_replicas = std::move(list_replicas),
          .find_format = [this](PartitionId number) { return FindFormat(number); },
          .on_damage = std::bind_front(&Scrubber::AddSuspect, this),
          .on_damaged_index = [this](PartitionId number) { audit_.Enqueue(number); },
          .is_wanted = std::move(is_wanted)};
}

void Scrubber::DivertDamaged() {
  const MutexLock lock(mutex_);
  for (const auto& [number, suspect] : suspects_) {
    Divert(LocalRecords::PartitionOf(number));
  }
}

void Scrubber::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::PartitionRequest>(
      internal::kSuspectReplica, Pool::kStorage, [this](const auto& request, NodeId from) {
        AddSuspect(deps_.records.StoredAs(PartitionId{request.partition()}),
                   Error(Code::kCorruption,
                         fmt::format("node {} got a damaged file from here", from.value)));
        return std::string();
      });
}

std::optional<git::ObjectFormat> Scrubber::FindFormat(PartitionId number) const {
  const PartitionId partition = LocalRecords::PartitionOf(number);
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  // A copy that is still arriving has no log yet.
  const bool in_use = record && deps_.records.StoredAs(partition) == number &&
                      deps_.repositories.HasReplica(partition);
  return in_use ? std::optional(record->format) : std::nullopt;
}

// A recovery may return to a replica that was set aside. After a power cut the catalog may lack a repository for a while.
bool Scrubber::HasData(PartitionId number) const {
  const PartitionId partition = LocalRecords::PartitionOf(number);
  return std::ranges::count(deps_.records.SetAside(), number) > 0 ||
         (deps_.records.StoredAs(partition) == number && deps_.repositories.HasReplica(partition));
}

std::vector<PartitionId> Scrubber::ListReplicas() const {
  if (Result<std::vector<PartitionId>> stored = deps_.logs.Partitions()) {
    return KeepInUse(*std::move(stored));
  }
  // One damaged record must not end the checks of all replicas.
  std::vector<PartitionId> numbers;
  for (const auto& [name, record] : deps_.catalog.List()) {
    numbers.push_back(deps_.records.StoredAs(record.partition));
  }
  return KeepInUse(std::move(numbers));
}

// In ascending order.
std::vector<PartitionId> Scrubber::KeepInUse(std::vector<PartitionId> numbers) const {
  std::erase_if(numbers, [this](PartitionId number) { return !FindFormat(number); });
  std::ranges::sort(numbers);
  return numbers;
}

// The numbers that their data has, or would have, on this node.
std::vector<PartitionId> Scrubber::ListRelatives(PartitionId number) const {
  std::vector<PartitionId> relatives = deps_.catalog.ListFamily(
      LocalRecords::PartitionOf(number), std::numeric_limits<std::size_t>::max());
  for (PartitionId& relative : relatives) {
    relative = deps_.records.StoredAs(relative);
  }
  return relatives;
}

void Scrubber::DoubtRelatives(PartitionId number) {
  const MutexLock lock(mutex_);
  newly_damaged_.insert(number);
}

bool Scrubber::DoubtsRelatives() const {
  const MutexLock lock(mutex_);
  return !newly_damaged_.empty();
}

std::vector<PartitionId> Scrubber::TakeDoubtedRelatives() {
  MutexLock lock(mutex_);
  const std::set<PartitionId> damaged = std::exchange(newly_damaged_, {});
  lock.Unlock();
  std::set<PartitionId> doubted;
  for (const PartitionId number : damaged) {
    const std::vector<PartitionId> relatives = ListRelatives(number);
    doubted.insert(relatives.begin(), relatives.end());
  }
  return KeepInUse({doubted.begin(), doubted.end()});
}

Status Scrubber::Scan() {
  if (deps_.options.scrub_interval.count() == 0) {
    return Ok();
  }
  audit_.Continue();
  return scanner_.Continue(deps_.options.scrub_bytes_per_second);
}

void Scrubber::Note(PartitionId number, Finding finding, std::string_view reason) {
  const std::uint64_t partition = LocalRecords::PartitionOf(number).value;
  switch (finding) {
    case Finding::kUnverified:
      audit_.Enqueue(number);
      break;
    case Finding::kUnreadable:
      AddSuspect(number, Error(Code::kInternal, std::string(reason)));
      break;
    case Finding::kDamage:
      NoteReported(number, KnownDamage::kObjects, reason);
      break;
    case Finding::kLostLfsFile:  // Other nodes would serve its clients no better.
      NoteReported(number, KnownDamage::kLfsFiles, reason);
      break;
    case Finding::kRepairedLfsFile:
      DoubtRelatives(number);
      break;
    case Finding::kIndexesDiscarded:
      DoubtRelatives(number);
      deps_.env.logger.Warn("damaged indexes removed",
                            {{"partition", partition}, {"reason", reason}});
      deps_.on_indexes_discarded();
      break;
    case Finding::kDispute:
      deps_.env.logger.Fail("removal refused", {{"partition", partition}, {"reason", reason}});
      SetDisputed(number, true);
      AddSuspect(number, Error(Code::kCorruption, std::string(reason)));
      break;
    case Finding::kPruned:
      SetDisputed(number, false);
      break;
  }
}

// Makes the replica a suspect. Returns whether it was none before.
bool Scrubber::Change(PartitionId number,
                      const std::function<void(Suspect&, bool is_new)>& change) {
  MutexLock lock(mutex_);
  const auto [suspect, is_new] = suspects_.try_emplace(number);
  const DamageVerdict before = suspect->second.verdict;
  change(suspect->second, is_new);
  if (suspect->second.verdict.damage > before.damage) {
    newly_damaged_.insert(number);
  }
  if (Diverts(suspect->second.verdict) != Diverts(before)) {
    Divert(LocalRecords::PartitionOf(number));
  }
  if (is_new || suspect->second.verdict != before) {
    lock.Unlock();
    Save();
  }
  return is_new;
}

// Only the verdict on the replica in use counts.
void Scrubber::Divert(PartitionId partition) {
  const auto suspect = suspects_.find(deps_.records.StoredAs(partition));
  deps_.divert(partition, suspect != suspects_.end() && Diverts(suspect->second.verdict));
}

void Scrubber::NoteReported(PartitionId number, KnownDamage damage, std::string_view reason) {
  const auto raise = [this, damage](Suspect& suspect, bool is_new) {
    if (damage == KnownDamage::kObjects && !suspect.verdict.needs_copy()) {
      suspect.due = {};  // The check ends the diversion if no other replica is better.
    } else if (is_new) {
      suspect.due = deps_.env.clock.Monotonic() + kPauseForOtherCheck;
    }
    suspect.verdict.damage = std::max(suspect.verdict.damage, damage);
  };
  if (Change(number, raise)) {
    LogSuspicion(deps_.env.logger, number, reason);
  }
}

void Scrubber::SetDisputed(PartitionId number, bool disputed) {
  const MutexLock lock(mutex_);
  if (disputed) {
    disputed_.insert(number);
  } else {
    disputed_.erase(number);
  }
}

void Scrubber::AddSuspect(PartitionId number, const Error& why) {
  if (Change(number, [](Suspect&, bool) {})) {
    LogSuspicion(deps_.env.logger, number, why.message());
  }
}

DamageVerdict Scrubber::VerdictOn(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto suspect = suspects_.find(deps_.records.StoredAs(partition));
  return suspect == suspects_.end() ? DamageVerdict() : suspect->second.verdict;
}

// An intact suspect stays one, and Confirm() compares it with the other replicas next.
void Scrubber::NoteChecked(PartitionId partition, KnownDamage damage) {
  const PartitionId number = deps_.records.StoredAs(partition);
  if (const MutexLock lock(mutex_); damage == KnownDamage::kNone && !suspects_.contains(number)) {
    return;
  }
  Change(number, [this, damage](Suspect& suspect, bool is_new) {
    if (damage == KnownDamage::kNone) {
      suspect = Suspect();
      return;
    }
    if (is_new) {
      suspect.due = deps_.env.clock.Monotonic() + kPauseForOtherCheck;
    }
    suspect.verdict.damage = damage;
    if (!suspect.verdict.needs_copy()) {
      suspect.verdict = {.damage = damage};
    }
  });
}

void Scrubber::NoteCompared(PartitionId partition, const std::vector<NodeId>& better) {
  Change(deps_.records.StoredAs(partition), [&better](Suspect& suspect, bool) {
    suspect.better = better;
    suspect.verdict.serves = suspect.verdict.needs_copy() && better.empty();
  });
}

void Scrubber::NoteGivenUp(PartitionId partition) {
  Change(deps_.records.StoredAs(partition), [this](Suspect& suspect, bool is_new) {
    if (is_new) {
      suspect.due = deps_.env.clock.Monotonic() + kPauseForOtherCheck;
    }
    suspect.relatives_wait_until = deps_.env.clock.Monotonic() + kRelativesWaitMax;
    // If its own check has found all objects, another node has compared the references.
    suspect.verdict = {.damage = std::max(suspect.verdict.damage, KnownDamage::kReferences),
                       .fenced = true};
  });
}

// After a failure the verdicts hold in memory, and Confirm() tries again.
void Scrubber::Save() {
  const MutexLock saving(save_mutex_);
  DamageVerdicts verdicts;
  {
    const MutexLock lock(mutex_);
    for (const auto& [number, suspect] : suspects_) {
      verdicts.emplace(number, suspect.verdict);
    }
  }
  if (verdicts == saved_ && !save_failed_) {
    return;
  }
  const Status written = SaveSuspects(verdicts, deps_.data.path(), deps_.env.files);
  if (!written && !save_failed_) {
    deps_.env.logger.Warn("known damage not saved", {{"reason", written.error().ToString()}});
  }
  save_failed_ = !written;
  saved_ = std::move(verdicts);
}

Status Scrubber::Confirm() {
  ForgetDeleted();
  Save();
  HandOver();
  const std::optional<PartitionId> number = FindDue();
  if (!number) {
    return Ok();
  }
  const Result<bool> damaged = IsStillDamaged(*number);
  Conclude(*number, damaged);
  Save();
  return damaged ? Ok() : Status(damaged.error());
}

void Scrubber::ForgetDeleted() {
  const MutexLock lock(mutex_);
  std::erase_if(disputed_, [this](PartitionId number) { return !FindFormat(number); });
  for (auto next = suspects_.begin(); next != suspects_.end();) {
    const PartitionId number = next->first;
    const bool has_verdict = next->second.verdict.damage != KnownDamage::kNone;
    if (FindFormat(number) || (has_verdict && HasData(number))) {
      ++next;
    } else {
      next = suspects_.erase(next);
      Divert(LocalRecords::PartitionOf(number));
    }
  }
}

// A diverted leader neither archives nor sends webhooks, and no other node does that for it.
void Scrubber::HandOver() {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  std::map<PartitionId, std::vector<NodeId>> diverted;
  {
    const MutexLock lock(mutex_);
    for (const auto& [number, suspect] : suspects_) {
      if (Diverts(suspect.verdict) && suspect.hand_over_due <= now && FindFormat(number)) {
        diverted.emplace(number, suspect.better);
      }
    }
  }
  for (const auto& [number, better] : diverted) {
    if (deps_.checks.HandOver(LocalRecords::PartitionOf(number), better)) {
      Change(number,
             [now](Suspect& suspect, bool) { suspect.hand_over_due = now + kPauseAfterHandOver; });
    }
  }
}

// A mere suspect waits while a relative is replaced, so that its own copy can link the new files.
std::optional<PartitionId> Scrubber::FindDue() const {
  const MutexLock lock(mutex_);
  std::set<PartitionId> waiting;
  for (const auto& [number, suspect] : suspects_) {
    if (suspect.relatives_wait_until > deps_.env.clock.Monotonic() && FindFormat(number)) {
      const std::vector<PartitionId> relatives = ListRelatives(number);
      waiting.insert(relatives.begin(), relatives.end());
    }
  }
  const auto next = std::ranges::find_if(suspects_, [&](const auto& one) {
    const bool waits =
        one.second.verdict.damage == KnownDamage::kNone && waiting.contains(one.first);
    return !waits && one.second.due <= deps_.env.clock.Monotonic() && FindFormat(one.first);
  });
  return next == suspects_.end() ? std::nullopt : std::optional(next->first);
}

// The check itself has recorded what it found. A reader may have met damage since.
void Scrubber::Conclude(PartitionId number, const Result<bool>& damaged) {
  const MutexLock lock(mutex_);
  Suspect& suspect = suspects_[number];
  if (damaged && !*damaged && suspect.verdict.damage == KnownDamage::kNone) {
    suspects_.erase(number);
    return;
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
        {{"partition", LocalRecords::PartitionOf(number).value},
         {"reason", unreadable ? damaged.error().message()
                               : "no other replica is intact, or one does not answer"}});
  }
  suspect.pause = std::clamp(2 * suspect.pause, kPauseMin, kPauseMax);
  suspect.due = deps_.env.clock.Monotonic() + suspect.pause;
}

// Opening comes first: it installs the packs again that a power cut has torn.
Result<bool> Scrubber::IsStillDamaged(PartitionId number) {
  const PartitionId partition = LocalRecords::PartitionOf(number);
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

bool Scrubber::AwaitsRepair(PartitionId partition, bool counts_checks) const {
  const MutexLock lock(mutex_);
  const auto found = suspects_.find(deps_.records.StoredAs(partition));
  if (found == suspects_.end()) {
    return false;
  }
  const Suspect& suspect = found->second;
  const bool is_unchecked = !suspect.verdict.serves && suspect.pause.count() == 0;
  return suspect.verdict.fenced || (counts_checks && (is_unchecked || Diverts(suspect.verdict)));
}

void Scrubber::Describe(ReplicaFindings& findings) const {
  if (const auto since = scanner_.checked_since()) {
    findings.checked = since->count();
  }
  if (deps_.store_damage.found()) {
    findings.damaged.push_back(kMetaPartition);
  }
  const MutexLock lock(mutex_);
  for (const auto& [number, suspect] : suspects_) {
    if (suspect.verdict.damage != KnownDamage::kNone && FindFormat(number)) {
      findings.damaged.push_back(LocalRecords::PartitionOf(number));
    }
  }
  for (const PartitionId number : disputed_) {
    if (FindFormat(number)) {
      findings.disputed.push_back(LocalRecords::PartitionOf(number));
    }
  }
}

void Scrubber::UpdateMetrics() const {
  ReplicaFindings findings;
  Describe(findings);
  const std::chrono::duration<double> age = deps_.env.wall.Now() - scanner_.counted_since();
  env::Metrics& metrics = deps_.env.metrics;
  const std::chrono::duration<double> interval = deps_.options.scrub_interval;
  ReportOverdue(metrics, "scrub", interval.count() == 0 ? interval : age - interval);
  metrics
      .GetGauge("quorate_scrub_age_seconds", "Age of the oldest check of a pack on this node.", {})
      .Set(age.count());
  metrics
      .GetGauge("quorate_replicas_damaged",
                "Replicas here with damaged objects that no copy has replaced.", {})
      .Set(static_cast<double>(findings.damaged.size()));
  metrics
      .GetGauge("quorate_removals_disputed",
                "Replicas here whose last pruning the second witness has refused.", {})
      .Set(static_cast<double>(findings.disputed.size()));
  metrics
      .GetGauge("quorate_replicas_unverified",
                "Replicas here whose inventory or indexes wait for a check.", {})
      .Set(static_cast<double>(audit_.waiting()));
}

}  // namespace quorate::cluster
