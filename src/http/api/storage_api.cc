#include "http/api/storage_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/codes.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/versions.h"
#include "cluster/scrubbing/replica_checks.h"
#include "git/object/lfs_pointer.h"
#include "http/api/purge_api.h"
#include "http/common/json_request.h"
#include "offload/lfs_bucket.h"
#include "service/commands/archive_commands.h"
#include "service/commands/purge.h"
#include "service/commands/restoration.h"
#include "service/fetch/fetch_views.h"
#include "service/letter_case.h"

namespace quorate::http {
namespace {

std::string_view NeedName(objects::RepackNeed need) {
  switch (need) {
    case objects::RepackNeed::kNone:
      return "none";
    case objects::RepackNeed::kLater:
    case objects::RepackNeed::kWhenIdle:
      return "when_idle";
    case objects::RepackNeed::kSoon:
      return "soon";
  }
  return "none";
}

// Says which references keep an object from being removed.
Result<Json> ReachedJson(const service::Services& services, cluster::Repository& repository,
                         const cluster::PruneReport& report) {
  constexpr std::size_t kNamesMax = 20;
  txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  const service::RepositoryView read =
      QUORATE_TRY(service::ViewOf(repository, std::move(snapshot)));
  const auto view = QUORATE_TRY(service::RenderView(services, repository, read));
  Json list = Json::array();
  for (const git::ObjectId& id : report.still_reached) {
    const std::vector<std::string> references =
        QUORATE_TRY(repository.objects().FindReferencesTo(id, view->path(), kNamesMax));
    const auto pointer = report.reached_pointers.find(id);
    const std::string named =
        pointer == report.reached_pointers.end() ? id.ToHex() : pointer->second.ToHex();
    list.push_back({{"object", named}, {"references", references}});
  }
  return list;
}

// A fork or a restored copy may have the objects, too. The caller hears only how many there are of those that it may not read.
Status AddRelatives(const Request& request, Json& json) {
  std::vector<std::string> names = QUORATE_TRY(
      service::ListRelatives(request.node().metadata(), request.repository->partition()));
  json["hidden_forks"] = std::erase_if(names, [&request](const std::string& name) {
    return !request.Allows(service::Action::kRead, name);
  });
  json["forks"] = names;
  return Ok();
}

// The caller may not read other repositories, so those are only counted.
void AddSetAside(const Request& request, Json& json) {
  Json own = Json::array();
  std::size_t others = 0;
  for (const auto& [node, report] : request.node().admin().DescribeRecovery()) {
    for (const auto& one : report ? report->set_aside : cluster::RecoveryReport().set_aside) {
      if (one.partition == request.repository->partition() ||
          one.repository == request.repository->name()) {
        own.push_back({{"node", node.value}, {"path", one.path}, {"unchosen", one.unchosen}});
      } else if (one.unchosen && one.partition != kMetaPartition) {
        ++others;
      }
    }
  }
  json["set_aside"] = std::move(own);
  json["other_set_aside"] = others;
}

Status PurgeInLfsBucket(const Request& request, const std::vector<git::ObjectId>& ids,
                        const JobHandle& job, Json& json) {
  offload::LfsIds files;
  for (const git::ObjectId& id : ids) {
    if (const std::optional<Sha256Digest> file = git::ParseLfsId(id.ToHex())) {
      files.insert(*file);
    }
  }
  offload::LfsBucket* const bucket = request.services.deps.lfs_bucket;
  if (const auto outcome = bucket == nullptr ? std::nullopt
                                             : QUORATE_TRY(bucket->Purge(*request.repository, files,
                                                                         job.cancelled))) {
    json["lfs_bucket"] = {{"erased", outcome->is_erased},
                          {"keeps_versions", OrNull(outcome->keeps_versions)}};
  }
  return Ok();
}

Result<Json> Purge(const Request& request, const std::vector<git::ObjectId>& named,
                   const JobHandle& job) {
  const service::Services& services = request.services;
  cluster::Repository& repository = *request.repository;
  const bool remembers = request.node().version().in_use() >= cluster::kVersionOfPurgedIds;
  const auto [report, ids] = QUORATE_TRY(
      service::Purge(services, request.context, repository, named, job.cancelled, job.on_step));
  if (!report.removed.still_reached.empty()) {
    Json reached = QUORATE_TRY(ReachedJson(services, repository, report.removed));
    return Json{{"reached", std::move(reached)}};
  }
  Json json = {{"objects", report.removed.objects},
               {"lfs_files", report.removed.lfs_files},
               {"missed_nodes", IdsJson(report.missed)},
               {"remembered", remembers}};
  // Also if nothing was removed: the archive may have what pruning or an earlier call has removed here.
  if (const auto copies =
          QUORATE_TRY(service::ArchivePurge(services, repository, ids, job.cancelled))) {
    json["archive"] = {
        {"purged_on_restore", true},
        {"expires_unix", copies->expire_at ? Json(copies->expire_at->count()) : Json()},
        {"keeps_versions", OrNull(copies->keeps_versions)}};
  }
  QUORATE_TRY(PurgeInLfsBucket(request, ids, job, json));
  QUORATE_TRY(AddRelatives(request, json));
  AddSetAside(request, json);
  return json;
}

std::string_view KindName(objects::Damage::Kind kind) {
  switch (kind) {
    case objects::Damage::Kind::kReference:
      return "reference";
    case objects::Damage::Kind::kObject:
      return "object";
    case objects::Damage::Kind::kPack:
      return "pack";
    case objects::Damage::Kind::kLfsFile:
    case objects::Damage::Kind::kRepairedLfsFile:
      return "lfs_file";
  }
  return "object";
}

Json LfsCheckJson(const cluster::CheckReport& report) {
  Json missing = Json::array();
  for (const cluster::LostLfsFile& lost : report.first_lost) {
    missing.push_back({{"oid", lost.id.ToHex()}, {"path", lost.path}});
  }
  return {{"files", report.lfs_files},
          {"missing", report.lfs_files_lost},
          {"missing_list", std::move(missing)}};
}

// What is damaged, and stays so for now.
Json FsckJson(const cluster::CheckReport& report) {
  const objects::FsckReport& here = report.replicas.front().found;
  Json json = {{"packs", here.packs}, {"objects", here.objects}};
  std::uint64_t found = 0;
  Json list = Json::array();
  Json repaired = Json::array();
  Json replicas = Json::array();
  for (const cluster::CheckedReplica& replica : report.replicas) {
    Json one = {{"node", replica.node.value},
                {"damages", replica.found.found},
                {"replaced", replica.replaced}};
    if (!replica.not_checked.empty()) {
      one["not_checked"] = replica.not_checked;
    }
    replicas.push_back(std::move(one));
    if (replica.replaced) {
      continue;
    }
    found += replica.found.found;
    for (const objects::Damage& damage : replica.found.damages) {
      (damage.kind == objects::Damage::Kind::kRepairedLfsFile ? repaired : list)
          .push_back({{"kind", KindName(damage.kind)},
                      {"name", damage.name},
                      {"reason", damage.reason},
                      {"node", replica.node.value}});
    }
    if (!replica.found.incomplete.empty()) {
      json["incomplete"] = replica.found.incomplete;
    }
  }
  json["damages"] = found;
  json["list"] = std::move(list);
  json["replicas"] = std::move(replicas);
  json["replacing"] = report.replace_here;
  json["mended"] = std::move(repaired);
  json["lfs"] = LfsCheckJson(report);
  return json;
}

Status CheckInLfsBucket(const Request& request, const JobHandle& job, Json& json) {
  offload::LfsBucket* const bucket = request.services.deps.lfs_bucket;
  const offload::BucketCheck check =
      bucket == nullptr
          ? offload::BucketCheck()
          : QUORATE_TRY(bucket->Check(*request.repository,
                                      {.cancelled = job.cancelled, .on_step = job.on_step}));
  if (check.files > 0) {
    const auto first = check.damaged | std::views::take(objects::FsckReport::kDamagesMax) |
                       std::views::transform(&Sha256Digest::ToHex) | std::ranges::to<std::vector>();
    json["lfs_bucket"] = {
        {"checked", check.is_complete}, {"damaged", check.damaged.size()}, {"damaged_list", first}};
    json["damages"] = json["damages"].get<std::uint64_t>() + check.damaged.size();
  }
  return Ok();
}

struct GcOptions {
  std::chrono::microseconds grace{};
  bool without_archive = false;
  bool unshares = false;
  bool lfs_without_pointers = false;
};

Result<Json> Repack(cluster::Maintenance& maintenance, cluster::Repository& repository,
                    const GcOptions& options, const JobHandle& job) {
  const Result<cluster::PruneReport> removed =
      maintenance.Prune(repository, {.grace = options.grace,
                                     .cancelled = job.cancelled,
                                     .on_step = job.on_step,
                                     .without_archive = options.without_archive,
                                     .lfs_without_pointers = options.lfs_without_pointers});
  if (!removed && removed.error().code() == Code::kOutcomeUnknown) {
    return removed.error();
  }
  if (!removed) {  // Packs can be joined all the same.
    job.on_step("nothing removed: " + removed.error().message());
  }
  QUORATE_TRY(repository.transactions().SyncObjects());
  std::vector<NodeId> missed;
  Result<objects::RepackReport> joined = maintenance.Repack(repository,
                                                            {.everything = true,
                                                             .unshares = options.unshares,
                                                             .cancelled = job.cancelled,
                                                             .on_step = job.on_step},
                                                            missed);
  if (!joined && removed && removed->lfs_files > 0) {  // Their space is free all the same.
    return std::move(joined).error().Wrap(fmt::format(
        "pruned the LFS files that nothing needs ({}), but joined no packs", removed->lfs_files));
  }
  if (!joined && removed && removed->objects > 0) {  // Housekeeping erases them when it can.
    return std::move(joined).error().Wrap(
        fmt::format("pruned {} objects, but joined no packs", removed->objects));
  }
  const objects::RepackReport report = QUORATE_TRY(std::move(joined));
  if (!missed.empty()) {
    return Error(
        Code::kUnavailable,
        fmt::format(
            "repacked on this node, but node {} still shares its packs. The log of this node has "
            "the reason. Repeat the command when that is solved",
            missed.front().value));
  }
  return Json{{"packs_joined", report.packs_repacked},
              {"objects", report.objects},
              {"loose_objects_packed", report.loose_packed},
              {"objects_removed", removed ? removed->objects : 0},
              {"prune_error", removed ? Json() : Json(removed.error().message())},
              {"waits_for_archive", removed && removed->waits_for_archive},
              {"waits_for_version", removed && removed->waits_for_version},
              {"clock_doubt", Json()},
              {"lfs_files_removed", removed ? removed->lfs_files : 0},
              {"lfs_bytes_removed", removed ? removed->lfs_bytes : 0}};
}

Result<cluster::CheckReport> CheckAndLog(const service::Services& services,
                                         cluster::Repository& repository, const JobHandle& job) {
  cluster::CheckReport report = QUORATE_TRY(services.deps.node.replica_checks().Run(
      repository,
      {.cancelled = job.cancelled, .on_step = job.on_step, .lists_lost_lfs_files = true}));
  for (const cluster::CheckedReplica& replica : report.replicas) {
    if (replica.found.found > 0 && !job.cancelled.stop_requested()) {
      services.deps.logger.Fail("damage found",
                                {{"repository", std::string_view(repository.name())},
                                 {"node", replica.node.value},
                                 {"damages", replica.found.found}});
    }
  }
  return report;
}

// Returns whether `attempt` has committed a change or read a file that `done` lacked.
bool AddProgress(const archive::Restored& attempt, archive::Restored& done) {
  const std::size_t before = done.changes + done.packs_read.size();
  done.changes = std::max(done.changes, attempt.changes);
  done.packs_read.insert(attempt.packs_read.begin(), attempt.packs_read.end());
  return done.changes + done.packs_read.size() > before;
}

Result<Json> RestoredJson(const archive::Restored& restored) {
  // A change of leader ends a batch of commits. The job is tried again, and continues.
  if (!restored.end && IsTransient(restored.end.error().code())) {
    return Error(Code::kUnavailable, restored.end.error().message());
  }
  // A person must remove the cause. That is no damage, and the restore can be resumed.
  if (!restored.end && archive::IsBucketFailure(restored.end.error())) {
    return Error(Code::kOutcomeUnknown, restored.end.error().message());
  }
  Json json = {{"changes", restored.changes},
               {"lsn", restored.last.value},
               {"unix_micros", restored.unix_micros},
               {"warnings", restored.warnings}};
  for (const std::string& right : restored.revoked) {
    json["warnings"].push_back("revoked later, not restored: " + Printable(right));
  }
  if (!restored.end) {
    json["incomplete"] = restored.end.error().message();
  } else if (const std::string inexact = restored.DescribeInexact(); !inexact.empty()) {
    json["incomplete"] = inexact;
  }
  if (const std::optional<archive::OmittedChange>& omitted = restored.omitted) {
    json["first_omitted"] = {{"lsn", omitted->lsn.value},
                             {"unix_micros", omitted->unix_micros},
                             {"actor", Printable(omitted->actor)},
                             {"summary", Printable(omitted->summary)}};
  }
  return json;
}

}  // namespace

Json StorageJson(const cluster::StorageDescription& storage) {
  const objects::StoreFigures& files = storage.files;
  const std::uint64_t unindexed = files.objects - std::min(files.objects, files.indexed);
  Json json = {{"bytes", files.bytes},
               {"files", files.files},
               {"packs", files.packs},
               {"objects", files.objects + files.loose_objects},
               {"last_joined_unix_micros", nullptr},
               {"upkeep", NeedName(storage.need)},
               {"packs_to_join", files.repackable},
               {"loose_objects", files.loose_objects},
               {"objects_not_indexed", unindexed}};
  if (storage.last_repacked) {
    json["last_joined_unix_micros"] = storage.last_repacked->count();
  }
  return json;
}

Result<Job> PurgeObjects(Request& request) {
  const std::vector<git::ObjectId> objects = QUORATE_TRY(ParsePurgeRequest(request));
  // The bytes are erased after the commit, so the job must go on if its outcome is unknown.
  const auto work = [&request, objects](const JobHandle& job) -> Result<Json> {
    Result<Json> purged = Purge(request, objects, job);
    if (!purged && purged.error().code() == Code::kOutcomeUnknown) {
      return Error(Code::kUnavailable, purged.error().message());
    }
    return purged;
  };
  return Job{.repository = request.repository, .work = work};
}

Result<Job> JoinPacks(Request& request) {
  constexpr std::uint64_t kSecondsMax = std::numeric_limits<std::uint32_t>::max();
  const auto json = QUORATE_TRY(JsonRequest::Parse(
      request.body, {"prune_seconds", "without_archive", "unshare", "lfs_without_pointers"}));
  GcOptions options{.grace = request.node().maintenance().prune_grace()};
  options.without_archive = QUORATE_TRY(json.Flag("without_archive")).value_or(false);
  options.unshares = QUORATE_TRY(json.Flag("unshare")).value_or(false);
  options.lfs_without_pointers = QUORATE_TRY(json.Flag("lfs_without_pointers")).value_or(false);
  if (options.without_archive) {
    QUORATE_TRY(service::Authorize(request.node().access(), request.context,
                                   service::Action::kManageCluster));
  }
  if (const auto seconds = QUORATE_TRY(json.Count("prune_seconds"))) {
    options.grace = std::chrono::seconds(std::min(*seconds, kSecondsMax));
  }
  return Job{.repository = request.repository, .work = [&request, options](const JobHandle& job) {
               return Repack(request.node().maintenance(), *request.repository, options, job);
             }};
}

Result<Job> CheckObjects(Request& request) {
  QUORATE_TRY(JsonRequest::Parse(request.body, {}));
  auto replace = std::make_shared<bool>(false);
  const auto work = [&request, replace](const JobHandle& job) -> Result<Json> {
    const cluster::CheckReport report =
        QUORATE_TRY(CheckAndLog(request.services, *request.repository, job));
    *replace = report.replace_here;
    Json json = FsckJson(report);
    QUORATE_TRY(CheckInLfsBucket(request, job, json));
    return json;
  };
  // After the answer, because the job would end with the replica.
  const auto afterwards = [&request, replace] {
    if (*replace) {
      request.node().replica_checks().GiveUp(*request.repository);
    }
  };
  return Job{
      .repository = request.repository, .work = work, .afterwards = afterwards, .only_reads = true};
}

Result<Job> RestoreFromArchive(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(
      request.body, {"from", "until_unix_micros", "approximate", "lsn", "archive", "key_file"}));
  service::Restoration::Source source{.name = QUORATE_TRY(json.RequiredText("from"))};
  QUORATE_TRY(json.CheckNotEmpty("archive"));
  source.target = QUORATE_TRY(json.Text("archive")).value_or("");
  source.key_file = QUORATE_TRY(json.Text("key_file")).value_or("");
  archive::Until& until = source.until;
  until.unix_micros = QUORATE_TRY(json.Number("until_unix_micros")).value_or(until.unix_micros);
  until.is_approximate = QUORATE_TRY(json.Flag("approximate")).value_or(false);
  until.lsn.value = QUORATE_TRY(json.Count("lsn")).value_or(until.lsn.value);
  auto restoration = std::make_shared<const service::Restoration>(QUORATE_TRY(
      service::Restoration::Begin(request.services, request.context, source, request.name)));
  auto warning = service::WarningForLetterCase(request.services, request.context, request.name);
  return Job{.repository = restoration->repository(),
             .work =
                 [restoration, warning,
                  done = std::make_shared<archive::Restored>()](const JobHandle& job) {
                   archive::Restored restored = restoration->Run(job.on_step);
                   if (AddProgress(restored, *done)) {
                     job.on_progress();
                   }
                   if (warning) {
                     restored.warnings.push_back(*warning);
                   }
                   return RestoredJson(restored);
                 },
             .after_failure =
                 [restoration, name = request.name](const Error& last) {
                   return Error(
                       last.code(),
                       last.message() + (restoration->Suspend()
                                             ? ". Repeat the command to resume"
                                             : ". Delete " + name + ", and repeat the command"));
                 }};
}

Result<Job> RenewInArchive(Request& request) {
  QUORATE_TRY(JsonRequest::Parse(request.body, {}));
  return Job{.repository = request.repository,
             .work = [&request](const JobHandle& job) -> Result<Json> {
               const Lsn lsn = QUORATE_TRY(
                   service::RenewInArchive(request.services, *request.repository, job.cancelled));
               return Json{{"lsn", lsn.value}};
             }};
}

}  // namespace quorate::http
