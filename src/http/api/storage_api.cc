#include "http/api/storage_api.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "http/common/json_request.h"
#include "service/commands/restoration.h"
#include "service/fetch/ref_answers.h"

namespace quorate::http {
namespace {

std::string_view NeedName(git::UpkeepNeed need) {
  switch (need) {
    case git::UpkeepNeed::kNone:
      return "none";
    case git::UpkeepNeed::kWhenIdle:
      return "when_idle";
    case git::UpkeepNeed::kSoon:
      return "soon";
  }
  return "none";
}

Result<std::vector<git::ObjectId>> IdsOf(cluster::Repository& repository,
                                         const std::vector<std::string>& names) {
  std::vector<git::ObjectId> ids;
  for (const std::string& name : names) {
    const auto id = git::ObjectId::FromHex(repository.format(), name);
    if (!id) {
      return Error(Code::kInvalidArgument, "'" + name + "' is not the whole id of an object");
    }
    ids.push_back(*id);
  }
  return ids;
}

// Says which references keep an object from being removed.
Result<Json> ReachedJson(const service::Services& services, cluster::Repository& repository,
                         const std::vector<git::ObjectId>& reached) {
  constexpr std::size_t kNamesMax = 20;
  txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  const service::RepositoryView read =
      QUORATE_TRY(service::ViewOf(repository, std::move(snapshot)));
  const auto view = QUORATE_TRY(service::RenderView(services, repository, read));
  Json list = Json::array();
  for (const git::ObjectId& id : reached) {
    const std::vector<std::string> references =
        QUORATE_TRY(repository.objects().FindReferencesTo(id, view->path(), kNamesMax));
    list.push_back({{"object", id.ToHex()}, {"references", references}});
  }
  return list;
}

Result<Json> Purge(const service::Services& services, cluster::Repository& repository,
                   const std::vector<std::string>& names, const JobHandle& job) {
  const std::vector<git::ObjectId> ids = QUORATE_TRY(IdsOf(repository, names));
  const cluster::PurgeReport report =
      QUORATE_TRY(services.deps.node.Purge(repository, ids, job.cancelled, job.on_step));
  if (!report.removed.still_reached.empty()) {
    return Json{
        {"reached", QUORATE_TRY(ReachedJson(services, repository, report.removed.still_reached))}};
  }
  return Json{{"objects", report.removed.objects}, {"missed_nodes", IdsJson(report.missed)}};
}

std::string_view KindName(git::Damage::Kind kind) {
  switch (kind) {
    case git::Damage::Kind::kReference:
      return "reference";
    case git::Damage::Kind::kObject:
      return "object";
    case git::Damage::Kind::kPack:
      return "pack";
  }
  return "object";
}

// What is damaged, and stays so for now.
Json FsckJson(const cluster::CheckReport& report) {
  const git::FsckReport& here = report.replicas.front().found;
  Json json = {{"packs", here.packs}, {"objects", here.objects}};
  std::uint64_t found = 0;
  Json list = Json::array();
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
    for (const git::Damage& damage : replica.found.damages) {
      list.push_back({{"kind", KindName(damage.kind)},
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
  return json;
}

Result<Json> Repack(cluster::Node& node, cluster::Repository& repository,
                    std::chrono::microseconds grace, const JobHandle& job) {
  const Result<cluster::PruneReport> removed =
      node.Prune(repository, {.grace = grace, .cancelled = job.cancelled, .on_step = job.on_step});
  if (!removed) {  // Packs can be joined all the same.
    job.on_step("nothing removed: " + removed.error().message());
  }
  QUORATE_TRY(repository.transactions().SyncObjects());
  const git::UpkeepReport report = QUORATE_TRY(
      repository.Repack({.everything = true, .cancelled = job.cancelled, .on_step = job.on_step}));
  return Json{{"packs_joined", report.packs_joined},
              {"objects", report.objects},
              {"loose_objects_packed", report.loose_packed},
              {"objects_removed", removed ? removed->objects : 0}};
}

Result<cluster::CheckReport> CheckAndLog(const service::Services& services,
                                         cluster::Repository& repository, const JobHandle& job) {
  cluster::CheckReport report = QUORATE_TRY(
      services.deps.node.Check(repository, {.cancelled = job.cancelled, .on_step = job.on_step}));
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

Result<Json> RestoredJson(const archive::Restored& restored) {
  if (!restored.end && restored.end.error().code() == Code::kUnavailable) {
    return restored.end.error();  // It is tried again.
  }
  Json json = {{"changes", restored.changes},
               {"lsn", restored.last.value},
               {"unix_micros", restored.unix_micros}};
  if (!restored.end) {
    json["incomplete"] = restored.end.error().message();
  }
  return json;
}

}  // namespace

Json StorageJson(const cluster::StorageDescription& storage) {
  const git::StoreFigures& files = storage.files;
  const std::uint64_t unindexed = files.objects - std::min(files.objects, files.indexed);
  Json json = {{"bytes", files.bytes},
               {"files", files.files},
               {"packs", files.packs},
               {"objects", files.objects + files.loose_objects},
               {"last_joined_unix_micros", nullptr},
               {"upkeep", NeedName(storage.need)},
               {"packs_to_join", files.joinable},
               {"loose_objects", files.loose_objects},
               {"objects_not_indexed", unindexed}};
  if (storage.last_joined) {
    json["last_joined_unix_micros"] = storage.last_joined->count();
  }
  return json;
}

Result<Job> PurgeObjects(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"objects"}));
  const std::vector<std::string> objects = QUORATE_TRY(json.RequiredTexts("objects"));
  if (objects.empty()) {
    return Error(Code::kInvalidArgument, "\"objects\" must have the id of an object");
  }
  return Job{.repository = request.repository, .work = [&request, objects](const JobHandle& job) {
               return Purge(request.services, *request.repository, objects, job);
             }};
}

Result<Job> JoinPacks(Request& request) {
  constexpr std::uint64_t kSecondsMax = std::numeric_limits<std::uint32_t>::max();
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"prune_seconds"}));
  std::chrono::microseconds grace = request.node().prune_grace();
  if (const auto seconds = QUORATE_TRY(json.Count("prune_seconds"))) {
    grace = std::chrono::seconds(std::min(*seconds, kSecondsMax));
  }
  return Job{.repository = request.repository, .work = [&request, grace](const JobHandle& job) {
               return Repack(request.node(), *request.repository, grace, job);
             }};
}

Result<Job> CheckObjects(Request& request) {
  QUORATE_TRY(JsonRequest::Parse(request.body, {}));
  auto replace = std::make_shared<bool>(false);
  const auto work = [&request, replace](const JobHandle& job) -> Result<Json> {
    const cluster::CheckReport report =
        QUORATE_TRY(CheckAndLog(request.services, *request.repository, job));
    *replace = report.replace_here;
    return FsckJson(report);
  };
  // After the answer, because the job would end with the replica.
  const auto afterwards = [&request, replace] {
    if (*replace) {
      request.node().ReplaceReplica(*request.repository);
    }
  };
  return Job{.repository = request.repository, .work = work, .afterwards = afterwards};
}

Result<Job> RestoreFromArchive(Request& request) {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(request.body, {"from", "until_unix_micros", "lsn"}));
  const std::string from = QUORATE_TRY(json.RequiredText("from"));
  archive::Until until;
  until.unix_micros = QUORATE_TRY(json.Number("until_unix_micros")).value_or(until.unix_micros);
  until.lsn.value = QUORATE_TRY(json.Count("lsn")).value_or(until.lsn.value);
  auto restoration = std::make_shared<const service::Restoration>(QUORATE_TRY(
      service::Restoration::Begin(request.services, request.context, from, until, request.name)));
  return Job{.repository = restoration->repository(), .work = [restoration](const JobHandle& job) {
               return RestoredJson(restoration->Run(job.on_step));
             }};
}

}  // namespace quorate::http
