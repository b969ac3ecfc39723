#include "cluster/replication/scrubber.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <string>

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
      scanner_({.env = deps.env,
                .data = deps.data,
                .store = deps.store,
                .interval = deps.options.scrub_interval,
                .list_replicas = std::bind_front(&Scrubber::ListReplicas, this),
                .find_format = [this](PartitionId number) { return FindFormat(number); },
                .on_damage = std::bind_front(&Scrubber::AddSuspect, this),
                .on_damaged_index = [this](PartitionId number) { audit_.Enqueue(number); }}),
      audit_({.env = deps.env,
              .data = deps.data,
              .store = deps.store,
              .repositories = deps.repositories,
              .scrub_interval = deps.options.scrub_interval,
              .list_replicas = std::bind_front(&Scrubber::ListReplicas, this),
              .is_in_use = [this](PartitionId number) { return FindFormat(number).has_value(); }}) {
  const Result<std::string> text = deps_.env.files.ReadFile(deps_.data.suspects());
  std::istringstream words(text ? *text : "");
  const MutexLock lock(mutex_);
  for (PartitionId number; words >> number.value;) {
    suspects_.try_emplace(number);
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

std::vector<PartitionId> Scrubber::ListReplicas() const {
  std::vector<PartitionId> numbers;
  for (const auto& [name, record] : deps_.catalog.List()) {
    if (deps_.repositories.HasReplica(record.partition)) {
      numbers.push_back(deps_.records.StoredAs(record.partition));
    }
  }
  std::ranges::sort(numbers);
  return numbers;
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
      NoteCertain(number, reason);
      break;
    case Finding::kLostLfsFile:  // Other nodes would serve its clients no better.
      if (NoteFound(number)) {
        LogSuspicion(deps_.env.logger, number, reason);
      }
      break;
    case Finding::kIndexesDiscarded:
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

void Scrubber::NoteCertain(PartitionId number, std::string_view reason) {
  AddSuspect(number, Error(Code::kCorruption, std::string(reason)));
  const MutexLock lock(mutex_);
  if (Suspect& suspect = suspects_[number]; !std::exchange(suspect.certain, true)) {
    suspect.due = {};  // The check ends the diversion if no other replica is better.
    deps_.divert(LocalRecords::PartitionOf(number), true);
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
  const MutexLock lock(mutex_);
  if (suspects_.try_emplace(number).second) {
    LogSuspicion(deps_.env.logger, number, why.message());
    Save();
  }
}

void Scrubber::NoteIntact(PartitionId partition) {
  const PartitionId number = deps_.records.StoredAs(partition);
  const MutexLock lock(mutex_);
  if (const auto found = suspects_.find(number); found != suspects_.end()) {
    found->second = Suspect();
  }
}

void Scrubber::NoteDamaged(PartitionId partition) {
  NoteFound(deps_.records.StoredAs(partition));
}

// Returns whether the replica was no suspect before.
bool Scrubber::NoteFound(PartitionId number) {
  const MutexLock lock(mutex_);
  const auto [suspect, is_new] = suspects_.try_emplace(number);
  suspect->second.found = true;
  if (is_new) {
    suspect->second.due = deps_.env.clock.Monotonic() + kPauseForOtherCheck;
    Save();
  }
  return is_new;
}

// If the file is lost, the next pass finds the damage again.
void Scrubber::Save() {
  std::string text;
  for (const auto& [number, suspect] : suspects_) {
    text += fmt::format("{}\n", number.value);
  }
  const std::string path = deps_.data.suspects();
  static_cast<void>(text.empty() ? deps_.env.files.RemoveAll(path)
                                 : deps_.env.files.WriteFile(path, text));
}

Status Scrubber::Confirm() {
  MutexLock lock(mutex_);
  std::erase_if(disputed_, [this](PartitionId number) { return !FindFormat(number); });
  const auto next = std::ranges::find_if(suspects_, [this](const auto& one) {
    return one.second.due <= deps_.env.clock.Monotonic() || !FindFormat(one.first);
  });
  if (next == suspects_.end()) {
    return Ok();
  }
  const PartitionId number = next->first;
  lock.Unlock();
  const Result<bool> damaged = IsStillDamaged(number);
  lock.Lock();
  if (damaged && !*damaged) {
    suspects_.erase(number);
    deps_.divert(LocalRecords::PartitionOf(number), false);
    Save();
    return Ok();
  }
  Suspect& suspect = suspects_[number];
  const bool unreadable = !damaged && !env::IsShortage(damaged) &&
                          (damaged.error().code() == Code::kInternal ||
                           damaged.error().code() == Code::kResourceExhausted);
  if ((damaged || unreadable) && !std::exchange(suspect.confirmed, true)) {
    deps_.env.logger.Fail(
        "damaged replica not replaced",
        {{"partition", LocalRecords::PartitionOf(number).value},
         {"reason", unreadable ? damaged.error().message()
                               : "no other replica is intact, or one does not answer"}});
  }
  suspect.pause = std::clamp(2 * suspect.pause, kPauseMin, kPauseMax);
  suspect.due = deps_.env.clock.Monotonic() + suspect.pause;
  return damaged ? Ok() : Status(damaged.error());
}

// Opening comes first: it installs the packs again that a power cut has torn.
Result<bool> Scrubber::IsStillDamaged(PartitionId number) {
  if (!FindFormat(number)) {
    return false;  // It was deleted, or replaced by a copy.
  }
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
  const auto is_intact = [](const CheckedReplica& one) {
    return one.not_checked.empty() && one.found.found == 0;
  };
  if (std::ranges::none_of(report.replicas, is_intact)) {
    deps_.divert(partition, false);
  }
  return report.replicas.front().found.found > 0;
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
    if ((suspect.found || suspect.confirmed || suspect.certain) && FindFormat(number)) {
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
