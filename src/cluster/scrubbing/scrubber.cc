#include "cluster/scrubbing/scrubber.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "cluster/common/overdue_jobs.h"
#include "cluster/rpc/proto_calls.h"
#include "objects/damage_watch.h"
#include "objects/object_store.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

// The check that has found the damage usually replaces the replica, too.
constexpr std::chrono::minutes kPauseForOtherCheck(1);
// A copy that cannot end must not keep the relatives of its replica from their repair.
constexpr std::chrono::minutes kRelativesWaitMax(10);
// Clients of the relatives fail until their damaged file is known. Other tasks wait for so many bytes.
constexpr std::uint64_t kTracedBytesAtOnce = 512 << 20;
constexpr std::chrono::microseconds kAuditIntervalMax = std::chrono::hours(24);

void LogSuspicion(env::Logger& logger, StorageId storage_id, std::string_view reason) {
  logger.Warn("replica may be damaged",
              {{"partition", PartitionOf(storage_id).value}, {"reason", reason}});
}

}  // namespace

Scrubber::Scrubber(const Deps& deps)
    : deps_(deps),
      damaged_packs_({.env = deps.env,
                      .data = deps.data,
                      .records = deps.records,
                      .catalog = deps.catalog,
                      .repositories = deps.repositories,
                      .list_relatives = std::bind_front(&Scrubber::ListRelatives, this),
                      .find_format = std::bind_front(&Scrubber::FindFormat, this)}),
      scanner_(DepsOfScanner(std::bind_front(&Scrubber::ListReplicas, this), nullptr)),
      tracer_(DepsOfTracer()),
      family_scanner_(DepsOfScanner(std::bind_front(&Scrubber::TakeDoubtedRelatives, this),
                                    std::bind_front(&Scrubber::DoubtsRelatives, this))),
      audit_(deps.queues, deps.env, deps.data) {
  // If the file is lost, a reader or the next pass finds the damage again.
  Result<DamageVerdicts> loaded = LoadSuspects(deps_.data.path(), deps_.env.files);
  if (!loaded) {
    deps_.env.logger.Warn("known damage not read", {{"reason", loaded.error().ToString()}});
    return;
  }
  const MutexLock saving(save_mutex_);
  const MutexLock lock(mutex_);
  saved_ = *std::move(loaded);
  for (const auto& [storage_id, verdict] : saved_) {
    suspects_[storage_id].verdict = verdict;
    if (verdict.damage != KnownDamage::kNone) {
      newly_damaged_.insert(storage_id);  // The former process may not have finished the family.
    }
    if (verdict.damage == KnownDamage::kObjects) {
      untraced_.insert(storage_id);
    }
  }
}

PackScanner::Deps Scrubber::DepsOfScanner(std::function<std::vector<StorageId>()> list_replicas,
                                          std::function<bool()> is_wanted) {
  return {.env = deps_.env,
          .data = deps_.data,
          .store = deps_.store,
          .interval = deps_.options.scrub_interval,
          .list_replicas = std::move(list_replicas),
          .find_format = [this](StorageId storage_id) { return FindFormat(storage_id); },
          .on_suspicion = std::bind_front(&Scrubber::AddSuspect, this),
          .on_damaged_pack = std::bind_front(&Scrubber::NoteDamagedPack, this),
          .on_damaged_lfs_file = std::bind_front(&Scrubber::NoteDamagedLfsFile, this),
          .on_damaged_index =
              [this](StorageId storage_id) { audit_.queue().Add(PartitionOf(storage_id)); },
          .is_wanted = std::move(is_wanted),
          .generation = [this] { return damaged_packs_.generation(); }};
}

// A copy may have replaced the damaged replica already, so the tracer also reads data that is set aside.
PackScanner::Deps Scrubber::DepsOfTracer() {
  PackScanner::Deps deps = DepsOfScanner(std::bind_front(&Scrubber::TakeUntraced, this),
                                         std::bind_front(&Scrubber::HasUntraced, this));
  deps.find_format = [this](StorageId storage_id) {
    const auto record = deps_.catalog.Find(PartitionOf(storage_id));
    return record ? std::optional(record->format) : std::nullopt;
  };
  deps.on_suspicion = [](StorageId, const Error&) {};  // The replica awaits a check anyway.
  deps.reads_only_packs = true;
  return deps;
}

void Scrubber::DivertDamaged() {
  const MutexLock lock(mutex_);
  for (const auto& [storage_id, suspect] : suspects_) {
    Divert(PartitionOf(storage_id));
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

std::optional<git::ObjectFormat> Scrubber::FindFormat(StorageId storage_id) const {
  const PartitionId partition = PartitionOf(storage_id);
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  // A copy that is still arriving has no log yet.
  const bool in_use = record && deps_.records.StoredAs(partition) == storage_id &&
                      deps_.repositories.HasReplica(partition);
  return in_use ? std::optional(record->format) : std::nullopt;
}

// A recovery may return to a replica that was set aside. After a power cut the catalog may lack a repository for a while.
bool Scrubber::HasData(StorageId storage_id) const {
  const PartitionId partition = PartitionOf(storage_id);
  return std::ranges::count(deps_.records.SetAside(), storage_id) > 0 ||
         (deps_.records.StoredAs(partition) == storage_id &&
          deps_.repositories.HasReplica(partition));
}

std::vector<StorageId> Scrubber::ListReplicas() const {
  if (Result<std::vector<StorageId>> stored = deps_.logs.StorageIds()) {
    return KeepInUse(*std::move(stored));
  }
  // One damaged record must not end the checks of all replicas.
  std::vector<StorageId> storage_ids;
  for (const auto& [name, record] : deps_.catalog.List()) {
    storage_ids.push_back(deps_.records.StoredAs(record.partition));
  }
  return KeepInUse(std::move(storage_ids));
}

// In ascending order.
std::vector<StorageId> Scrubber::KeepInUse(std::vector<StorageId> storage_ids) const {
  std::erase_if(storage_ids, [this](StorageId storage_id) { return !FindFormat(storage_id); });
  std::ranges::sort(storage_ids);
  return storage_ids;
}

// The list includes relatives that have no replica on this node.
std::vector<StorageId> Scrubber::ListRelatives(StorageId storage_id) const {
  std::vector<StorageId> relatives;
  for (const PartitionId relative :
       deps_.catalog.ListFamily(PartitionOf(storage_id), std::numeric_limits<std::size_t>::max())) {
    relatives.push_back(deps_.records.StoredAs(relative));
  }
  return relatives;
}

void Scrubber::DoubtRelatives(StorageId storage_id) {
  const MutexLock lock(mutex_);
  newly_damaged_.insert(storage_id);
}

bool Scrubber::DoubtsRelatives() const {
  const MutexLock lock(mutex_);
  return !newly_damaged_.empty();
}

std::vector<StorageId> Scrubber::TakeDoubtedRelatives() {
  MutexLock lock(mutex_);
  const std::set<StorageId> damaged = std::exchange(newly_damaged_, {});
  lock.Unlock();
  std::set<StorageId> doubted;
  std::map<PartitionId, int> listed;
  for (const StorageId storage_id : damaged) {
    // The relatives of two members are the whole family.
    if (++listed[deps_.catalog.FindFirstOrigin(PartitionOf(storage_id))] <= 2) {
      const std::vector<StorageId> relatives = ListRelatives(storage_id);
      doubted.insert(relatives.begin(), relatives.end());
    }
  }
  return KeepInUse({doubted.begin(), doubted.end()});
}

// The tracer may need minutes to find the damaged file, and clones of the relatives must not break off meanwhile.
void Scrubber::DivertRelatives(StorageId storage_id) {
  if (may_link_damage_.contains(storage_id)) {
    return;  // With its family.
  }
  for (const StorageId relative : KeepInUse(ListRelatives(storage_id))) {
    may_link_damage_.insert(relative);
    Divert(PartitionOf(relative));
  }
}

void Scrubber::ReleaseRelatives() {
  const MutexLock lock(mutex_);
  if (tracer_.is_in_pass() || !untraced_.empty()) {
    return;
  }
  for (const StorageId storage_id : std::exchange(may_link_damage_, {})) {
    Divert(PartitionOf(storage_id));
  }
}

bool Scrubber::HasUntraced() const {
  const MutexLock lock(mutex_);
  return !untraced_.empty();
}

std::vector<StorageId> Scrubber::TakeUntraced() {
  MutexLock lock(mutex_);
  std::set<StorageId> storage_ids = std::exchange(untraced_, {});
  lock.Unlock();
  std::erase_if(storage_ids, [this](StorageId storage_id) {
    return deps_.catalog.ListFamily(PartitionOf(storage_id), 1).empty();
  });
  return {storage_ids.begin(), storage_ids.end()};
}

Status Scrubber::ScanFamilies() {
  Status traced = tracer_.Continue(kTracedBytesAtOnce);
  NoteDamagedLinks(damaged_packs_.FindNewLinks(), "it has got a link to a damaged file");
  ReleaseRelatives();
  QUORATE_TRY(family_scanner_.Continue(deps_.options.scrub_bytes_per_second));
  return traced;
}

void Scrubber::NoteDamagedPack(StorageId storage_id, const std::string& path, const Error& why) {
  NoteDamagedLinks(damaged_packs_.Add({.storage_id = storage_id, .path = path}), why.message());
}

// Unlike Change(), it writes the file once for thousands of forks.
void Scrubber::NoteDamagedLinks(const std::vector<DamagedPacks::Link>& links,
                                const std::string& reason) {
  if (links.empty()) {
    return;
  }
  std::vector<StorageId> added;
  MutexLock lock(mutex_);
  for (const DamagedPacks::Link& link : links) {
    const auto [suspect, is_new] = suspects_.try_emplace(link.storage_id);
    if (!suspect->second.verdict.needs_copy()) {
      suspect->second = {.verdict = {.damage = KnownDamage::kObjects, .unchecked = is_new}};
      Divert(PartitionOf(link.storage_id));
    }
    if (is_new) {
      added.push_back(link.storage_id);
    }
  }
  if (!added.empty()) {
    newly_damaged_.insert(added.front());
  }
  lock.Unlock();
  Save();
  for (const StorageId storage_id : added) {
    LogSuspicion(deps_.env.logger, storage_id, reason);
  }
}

// The check repairs the file. Until then the status reports it.
void Scrubber::NoteDamagedLfsFile(StorageId storage_id, const Error& why) {
  const auto raise = [](Suspect& suspect, bool) {
    suspect.verdict.damage = std::max(suspect.verdict.damage, KnownDamage::kLfsFiles);
    suspect.verdict.unchecked = false;
  };
  if (Change(storage_id, raise)) {
    LogSuspicion(deps_.env.logger, storage_id, why.message());
  }
}

Status Scrubber::Scan() {
  if (deps_.options.scrub_interval.count() == 0) {
    return Ok();
  }
  audit_.queue().RepeatPass(std::min(deps_.options.scrub_interval, kAuditIntervalMax));
  return scanner_.Continue(deps_.options.scrub_bytes_per_second);
}

void Scrubber::Note(StorageId storage_id, Finding finding, std::string_view reason) {
  const std::uint64_t partition = PartitionOf(storage_id).value;
  switch (finding) {
    case Finding::kUnverified:
      audit_.queue().Add(PartitionOf(storage_id));
      break;
    case Finding::kUnreadable:
      AddSuspect(storage_id, Error(Code::kInternal, std::string(reason)));
      break;
    case Finding::kDamage:
      NoteReported(storage_id, KnownDamage::kObjects, reason);
      break;
    case Finding::kLostLfsFile:  // Other nodes would serve its clients no better.
      NoteReported(storage_id, KnownDamage::kLfsFiles, reason);
      break;
    case Finding::kRepairedLfsFile:
      DoubtRelatives(storage_id);
      break;
    case Finding::kIndexesDiscarded:
      DoubtRelatives(storage_id);
      deps_.env.logger.Warn("damaged indexes removed",
                            {{"partition", partition}, {"reason", reason}});
      deps_.on_indexes_discarded();
      break;
    case Finding::kDispute:
      deps_.env.logger.Fail("removal refused", {{"partition", partition}, {"reason", reason}});
      SetDisputed(storage_id, true);
      AddSuspect(storage_id, Error(Code::kCorruption, std::string(reason)));
      break;
    case Finding::kPruned:
      SetDisputed(storage_id, false);
      break;
  }
}

// Makes the replica a suspect. Returns whether it was none before.
bool Scrubber::Change(StorageId storage_id,
                      const std::function<void(Suspect&, bool is_new)>& change) {
  deps_.env.rest->Disturb();
  MutexLock lock(mutex_);
  const auto [suspect, is_new] = suspects_.try_emplace(storage_id);
  const DamageVerdict before = suspect->second.verdict;
  change(suspect->second, is_new);
  if (suspect->second.verdict.damage > before.damage) {
    newly_damaged_.insert(storage_id);
    if (suspect->second.verdict.damage == KnownDamage::kObjects) {
      untraced_.insert(storage_id);
      DivertRelatives(storage_id);
    }
  }
  if (suspect->second.verdict.diverts() != before.diverts()) {
    Divert(PartitionOf(storage_id));
  }
  if (is_new || suspect->second.verdict != before) {
    lock.Unlock();
    Save();
  }
  return is_new;
}

// Only the verdict on the replica in use counts.
void Scrubber::Divert(PartitionId partition) {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  const auto suspect = suspects_.find(storage_id);
  const bool has_verdict = suspect != suspects_.end() && suspect->second.verdict.needs_copy();
  deps_.divert(partition, has_verdict ? suspect->second.verdict.diverts()
                                      : may_link_damage_.contains(storage_id));
}

void Scrubber::NoteReported(StorageId storage_id, KnownDamage damage, std::string_view reason) {
  const auto raise = [this, damage](Suspect& suspect, bool is_new) {
    if (damage == KnownDamage::kObjects && !suspect.verdict.needs_copy()) {
      suspect.due = {};  // The check ends the diversion if no other replica is better.
    } else if (is_new) {
      suspect.due = deps_.env.clock.Monotonic() + kPauseForOtherCheck;
    }
    suspect.verdict.damage = std::max(suspect.verdict.damage, damage);
    suspect.verdict.unchecked = false;
  };
  if (Change(storage_id, raise)) {
    LogSuspicion(deps_.env.logger, storage_id, reason);
  }
}

void Scrubber::SetDisputed(StorageId storage_id, bool disputed) {
  const MutexLock lock(mutex_);
  if (disputed) {
    disputed_.insert(storage_id);
  } else {
    disputed_.erase(storage_id);
  }
}

void Scrubber::AddSuspect(StorageId storage_id, const Error& why) {
  if (Change(storage_id, [](Suspect& suspect, bool) { suspect.verdict.unchecked = false; })) {
    LogSuspicion(deps_.env.logger, storage_id, why.message());
  }
}

DamageVerdict Scrubber::VerdictOn(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto suspect = suspects_.find(deps_.records.StoredAs(partition));
  return suspect == suspects_.end() ? DamageVerdict() : suspect->second.verdict;
}

void Scrubber::PassVerdictTo(Repository& repository) const {
  const StorageId storage_id = deps_.records.StoredAs(repository.partition());
  const MutexLock lock(mutex_);
  const auto suspect = suspects_.find(storage_id);
  repository.objects().damage().set_known(
      may_link_damage_.contains(storage_id) ||
      (suspect != suspects_.end() && suspect->second.verdict.damage == KnownDamage::kObjects));
}

// An intact suspect stays one, and Confirm() compares it with the other replicas next.
void Scrubber::NoteChecked(PartitionId partition, KnownDamage damage) {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  if (damage != KnownDamage::kObjects) {
    damaged_packs_.Forget(storage_id);
  }
  if (const MutexLock lock(mutex_);
      damage == KnownDamage::kNone && !suspects_.contains(storage_id)) {
    return;
  }
  Change(storage_id, [this, damage](Suspect& suspect, bool is_new) {
    if (damage == KnownDamage::kNone) {
      suspect = Suspect();
      return;
    }
    if (is_new) {
      suspect.due = deps_.env.clock.Monotonic() + kPauseForOtherCheck;
    }
    suspect.verdict.damage = damage;
    suspect.verdict.unchecked = false;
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
    for (const auto& [storage_id, suspect] : suspects_) {
      verdicts.emplace(storage_id, suspect.verdict);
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

bool Scrubber::AwaitsRepair(PartitionId partition, bool counts_checks) const {
  const MutexLock lock(mutex_);
  const auto found = suspects_.find(deps_.records.StoredAs(partition));
  if (found == suspects_.end()) {
    return false;
  }
  const Suspect& suspect = found->second;
  const bool is_unchecked = !suspect.verdict.serves && suspect.pause.count() == 0;
  return suspect.verdict.fenced || (counts_checks && (is_unchecked || suspect.verdict.diverts()));
}

void Scrubber::Describe(ReplicaFindings& findings) const {
  if (const auto since = scanner_.checked_since()) {
    findings.checked = since->count();
  }
  if (deps_.store_damage.found()) {
    findings.damaged.push_back(kMetaPartition);
  }
  const MutexLock lock(mutex_);
  for (const auto& [storage_id, suspect] : suspects_) {
    if (suspect.verdict.damage != KnownDamage::kNone && FindFormat(storage_id)) {
      findings.damaged.push_back(PartitionOf(storage_id));
    }
  }
  for (const StorageId storage_id : disputed_) {
    if (FindFormat(storage_id)) {
      findings.disputed.push_back(PartitionOf(storage_id));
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
      .Set(static_cast<double>(audit_.queue().size()));
}

}  // namespace quorate::cluster
