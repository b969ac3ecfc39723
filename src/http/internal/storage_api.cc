#include "http/internal/storage_api.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "http/internal/job.h"
#include "http/internal/ref_answers.h"
#include "net/hop.h"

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

using BodyParser = std::function<Status(const Json& body)>;

// Returns the repository of a request that begins a job, once `parse` has accepted the body. Returns null if it sent an
// error.
Awaitable<RepositoryHandle> BeginJob(const Services& services, Exchange& exchange, std::string name,
                                     BodyParser parse) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return nullptr;
  }
  const Status parsed = parse(Json::parse(*body, nullptr, /*allow_exceptions=*/false));
  if (!parsed) {
    co_await SendJsonError(exchange, parsed.error());
    co_return nullptr;
  }
  Result<RepositoryHandle> repository = co_await FindRepository(services, std::move(name));
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return nullptr;
  }
  co_return std::move(*repository);
}

Status ParseNothing(const Json& body) {
  return body.is_object() && body.empty()
             ? Ok()
             : Status(Error(Code::kInvalidArgument, "the body must be {}"));
}

// Nothing: the grace of the server.
Status ParseGrace(const Json& body, std::optional<std::chrono::seconds>& grace) {
  const auto seconds = body.is_object() ? body.find("prune_seconds") : body.end();
  const bool given = body.is_object() && seconds != body.end();
  if (!body.is_object() || body.size() > (given ? 1U : 0U) ||
      (given && !seconds->is_number_unsigned())) {
    return Error(Code::kInvalidArgument, "the body must be {} or {\"prune_seconds\":NUMBER}");
  }
  if (given) {
    grace = std::chrono::seconds(seconds->get<std::uint32_t>());
  }
  return Ok();
}

Status ParseObjects(const Json& body, std::vector<std::string>& objects) {
  const auto list = body.is_object() ? body.find("objects") : body.end();
  const bool good = body.is_object() && body.size() == 1 && list != body.end() &&
                    list->is_array() && !list->empty() &&
                    std::ranges::all_of(*list, [](const Json& id) { return id.is_string(); });
  if (!good) {
    return Error(Code::kInvalidArgument, "the body must be {\"objects\":[\"ID\",...]}");
  }
  objects = list->get<std::vector<std::string>>();
  return Ok();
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
Result<Json> ReachedJson(const Services& services, cluster::Repository& repository,
                         const std::vector<git::ObjectId>& reached) {
  constexpr std::size_t kNamesMax = 20;
  txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  const RepositoryView read = QUORATE_TRY(ViewOf(repository, std::move(snapshot)));
  const auto view = QUORATE_TRY(RenderView(services, repository, read));
  Json list = Json::array();
  for (const git::ObjectId& id : reached) {
    const std::vector<std::string> references =
        QUORATE_TRY(repository.objects().FindReferencesTo(id, view->path(), kNamesMax));
    list.push_back({{"object", id.ToHex()}, {"references", references}});
  }
  return list;
}

Result<Json> Purge(const Services& services, cluster::Repository& repository,
                   const std::vector<std::string>& names, const JobHandle& job) {
  const std::vector<git::ObjectId> ids = QUORATE_TRY(IdsOf(repository, names));
  const cluster::PurgeReport report =
      QUORATE_TRY(services.deps.node.Purge(repository, ids, job.cancelled, job.on_step));
  if (!report.removed.still_reached.empty()) {
    return Json{
        {"reached", QUORATE_TRY(ReachedJson(services, repository, report.removed.still_reached))}};
  }
  Json missed = Json::array();
  for (const NodeId node : report.missed) {
    missed.push_back(node.value);
  }
  return Json{{"objects", report.removed.objects}, {"missed_nodes", std::move(missed)}};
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

Awaitable<void> PurgeObjects(const Services& services, Exchange& exchange, std::string name) {
  std::vector<std::string> objects;
  BodyParser parse = [&objects](const Json& body) { return ParseObjects(body, objects); };
  const RepositoryHandle repository =
      co_await BeginJob(services, exchange, std::move(name), std::move(parse));
  if (repository == nullptr) {
    co_return;
  }
  JobWork work = [&](const JobHandle& job) { return Purge(services, *repository, objects, job); };
  co_await RunJob(services, exchange, *repository, std::move(work));
}

Awaitable<void> JoinPacks(const Services& services, Exchange& exchange, std::string name) {
  std::optional<std::chrono::seconds> grace;
  BodyParser parse = [&grace](const Json& body) { return ParseGrace(body, grace); };
  const RepositoryHandle repository =
      co_await BeginJob(services, exchange, std::move(name), std::move(parse));
  if (repository == nullptr) {
    co_return;
  }
  JobWork work = [&services, &repository, &grace](const JobHandle& job) -> Result<Json> {
    cluster::Node& node = services.deps.node;
    const Result<cluster::PruneReport> removed =
        node.Prune(*repository, {.grace = grace ? *grace : node.prune_grace(),
                                 .cancelled = job.cancelled,
                                 .on_step = job.on_step});
    if (!removed) {  // Packs can be joined all the same.
      job.on_step("nothing removed: " + removed.error().message());
    }
    QUORATE_TRY(repository->transactions().SyncObjects());
    const git::UpkeepReport report = QUORATE_TRY(repository->KeepUp(
        {.everything = true, .cancelled = job.cancelled, .on_step = job.on_step}));
    return Json{{"packs_joined", report.packs_joined},
                {"objects", report.objects},
                {"loose_objects_packed", report.loose_packed},
                {"objects_removed", removed ? removed->objects : 0}};
  };
  co_await RunJob(services, exchange, *repository, std::move(work));
}

Awaitable<void> CheckObjects(const Services& services, Exchange& exchange, std::string name) {
  BodyParser parse = ParseNothing;
  const RepositoryHandle repository =
      co_await BeginJob(services, exchange, std::move(name), std::move(parse));
  if (repository == nullptr) {
    co_return;
  }
  bool replace = false;
  JobWork work = [&](const JobHandle& job) -> Result<Json> {
    const cluster::CheckReport report = QUORATE_TRY(services.deps.node.Check(
        *repository, {.cancelled = job.cancelled, .on_step = job.on_step}));
    for (const cluster::CheckedReplica& replica : report.replicas) {
      if (replica.found.found > 0 && !job.cancelled.stop_requested()) {
        services.deps.logger.Fail("damage found",
                                  {{"repository", std::string_view(repository->name())},
                                   {"node", replica.node.value},
                                   {"damages", replica.found.found}});
      }
    }
    replace = report.replace_here;
    return FsckJson(report);
  };
  co_await RunJob(services, exchange, *repository, std::move(work));
  if (replace) {  // The answer is sent: the job would end with the replica.
    auto give_up = [&]() -> Status {
      services.deps.node.ReplaceReplica(*repository);
      return Ok();
    };
    const Status given_up = co_await net::OnPool(services.deps.git, std::move(give_up));
    static_cast<void>(given_up);
  }
}

}  // namespace quorate::http
