#include "http/api/repositories_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "access/mirrors.h"
#include "access/renaming.h"
#include "base/field_error.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/disk/replica_size.h"
#include "env/wait.h"
#include "git/repository_name.h"
#include "http/api/storage_api.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "service/commands/rename.h"
#include "service/commands/repeated_creation.h"
#include "service/commands/repository_commands.h"
#include "service/commands/transact.h"
#include "service/letter_case.h"
#include "service/push/default_branch.h"
#include "service/route.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"
#include "txn/run_transaction.h"

namespace quorate::http {
namespace {

constexpr std::uint64_t kListedRefsMax = 10'000;

Json RepositoryJson(const cluster::RepositoryDescription& one) {
  return {{"name", one.name},
          {"partition", one.partition.value},
          {"object_format", git::FormatName(one.format)},
          {"created_unix", one.created_unix == 0 ? Json() : Json(one.created_unix)}};
}

Json RepositoryJson(const Request& request, const cluster::Repository& repository) {
  const auto record = request.node().catalog().Find(repository.partition());
  return RepositoryJson({.name = repository.name(),
                         .partition = repository.partition(),
                         .format = repository.format(),
                         .created_unix = record ? record->creation.unix_seconds : 0});
}

// In the order of partitions.
std::vector<cluster::RepositoryDescription> ListReadable(const Request& request,
                                                         const PageQuery& page,
                                                         std::string_view prefix) {
  constexpr std::size_t kListedAtOnce = 5000;
  const cluster::RepositoryManager& repositories = request.node().repositories();
  std::vector<cluster::RepositoryDescription> list;
  for (auto some = repositories.ListAfter(page.after, kListedAtOnce, prefix); !some.empty();
       some = repositories.ListAfter(some.back().partition, kListedAtOnce, prefix)) {
    for (const cluster::RepositoryDescription& one : some) {
      if (request.Allows(service::Action::kRead, one.name)) {
        list.push_back(one);
      }
      if (list.size() == page.limit) {
        return list;
      }
    }
  }
  return list;
}

Status KeepDefaultsOf(const Request& request, const JsonRequest& json,
                      const cluster::CreateRepositoryOptions& options, cluster::Repository& made) {
  const service::NamedDefaults named{.branch = options.default_branch == service::kInitialBranch &&
                                               QUORATE_TRY(json.Text("default_branch")).has_value(),
                                     .format = options.format == git::ObjectFormat::kSha1 &&
                                               QUORATE_TRY(json.Text("object_format")).has_value()};
  return service::KeepNamedDefaults(request.services, request.context, made, named);
}

// The earlier attempt may have ended before its last step. Only a node with a replica can repeat that.
Result<Json> RepeatCreation(const Request& request, const JsonRequest& json,
                            const cluster::CreateRepositoryOptions& options, const Error& exists) {
  const std::optional<cluster::CatalogRecord> record = QUORATE_TRY(
      service::FindEarlierCreation(request.node().metadata(), request.context, options.name));
  if (!record) {
    return exists;
  }
  const auto found = env::Await<Result<service::RepositoryHandle>>([&](cluster::FindDone done) {
    request.node().repositories().Find(options.name, std::move(done));
  });
  if (found || cluster::NoLocalReplicaOf(found.error()) == nullptr) {
    QUORATE_TRY(found ? KeepDefaultsOf(request, json, options, **found)
                      : txn::AfterCommit(Status(found.error())));
  }
  return RepositoryJson({.name = options.name,
                         .partition = record->partition,
                         .format = record->format,
                         .created_unix = record->creation.unix_seconds});
}

Result<std::string> RepositoryNameIn(const JsonRequest& json) {
  std::string name = QUORATE_TRY(json.RequiredText("name"));
  QUORATE_TRY(AboutField("name", git::CheckRepositoryName(name)));
  return name;
}

// For a request that gives a repository its name.
template <class T>
Result<T> AboutName(Result<T> result) {
  return AboutField("name", std::move(result), Code::kAlreadyExists);
}

Status CheckReplicas(std::int64_t replicas, const cluster::Membership& membership) {
  if (replicas == 1 ||
      (replicas > 1 && std::cmp_less_equal(replicas, membership.CountReplicasKept()))) {
    return Ok();
  }
  return Error(
      Code::kInvalidArgument,
      fmt::format("{} replicas: the cluster decides, and keeps {}. See `quorate cluster replicas`",
                  replicas, membership.CountReplicasKept()));
}

Result<cluster::CreateRepositoryOptions> ParseCreate(const Request& request,
                                                     const JsonRequest& json) {
  QUORATE_TRY(
      CheckReplicas(QUORATE_TRY(json.Number("replicas")).value_or(1), request.node().membership()));
  const auto format =
      git::ParseFormatName(QUORATE_TRY(json.Text("object_format")).value_or("sha1"));
  if (!format) {
    return FieldError("object_format", "\"object_format\" must be sha1 or sha256");
  }
  cluster::CreateRepositoryOptions options{.name = QUORATE_TRY(json.RequiredText("name")),
                                           .format = *format};
  options.reuses_name = QUORATE_TRY(json.Flag("reuse_name")).value_or(false);
  if (const auto branch = QUORATE_TRY(json.Text("default_branch"))) {
    options.default_branch = service::FullBranchName(*branch);
    QUORATE_TRY(AboutField("default_branch", cluster::CheckDefaultBranch(options.default_branch)));
  }
  return options;
}

// The first references with their last change. One that an import made may have no change of its own.
Result<Json> ReferencesJson(const service::RepositoryView& view, const git::HiddenRefs& hidden,
                            std::size_t limit) {
  Json list = Json::array();
  std::map<std::string, std::size_t> without_move;  // Indexes into the list.
  QUORATE_TRY(view.snapshot.ForEachRef(view.info.id, "refs/", [&](const txn::Ref& ref) {
    if (!hidden.Hides(ref.name)) {
      without_move.emplace(ref.name, list.size());
      list.push_back({{"ref", ref.name}, {"id", RefJson(ref.value)}});
    }
    return list.size() < limit;
  }));
  // The events come newest first.
  QUORATE_TRY(view.snapshot.ForEachEvent(view.info.id, [&](const txn::RefEvent& event) {
    if (const auto ref = without_move.extract(event.name)) {
      list[ref.mapped()]["actor"] = event.actor;
      list[ref.mapped()]["time_unix_micros"] = event.time_unix_micros;
    }
    return !without_move.empty();
  }));
  return list;
}

Status AddLfsFigures(const txn::Snapshot& snapshot, Json& storage) {
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) {
    ++files;
    bytes += file.size;
    return Ok();
  }));
  storage["lfs_files"] = files;
  storage["lfs_bytes"] = bytes;
  return Ok();
}

Result<Json> Describe(const Request& request, const service::RepositoryView& view,
                      std::size_t references) {
  cluster::Repository& repository = *request.repository;
  Json json = RepositoryJson(request, repository);
  json["head"] = RefJson(view.info.head);
  json["ref_version"] = view.info.ref_version.value;
  json["applied"] = view.snapshot.lsn().value;
  const auto description =
      QUORATE_TRY(view.snapshot.FindConfig(view.info.id, "gitweb.description"));
  json["description"] = description.empty() ? "" : description.back();
  json["may_configure"] = request.Allows(service::Action::kConfigure, repository.name());
  if (const auto origin = request.node().catalog().FindOrigin(repository.name());
      origin && request.Allows(service::Action::kRead, *origin)) {
    json["forked_from"] = *origin;
  }
  if (const auto former = request.node().access().FormerNames(repository.name()); !former.empty()) {
    json["former_names"] = former;
  }
  if (request.IsMirror()) {
    json["is_mirror"] = true;
  }
  if (request.Allows(service::Action::kShowSettings, repository.name())) {
    json["mirror_count"] = request.node().access().MirrorsOf(repository.name())->size();
  }
  if (references > 0) {
    const git::HiddenRefs hidden = QUORATE_TRY(request.HiddenRefsIn(view));
    json["refs"] = QUORATE_TRY(ReferencesJson(view, hidden, references));
  }
  json["storage"] = StorageJson(QUORATE_TRY(repository.DescribeStorage()));
  QUORATE_TRY(AddLfsFigures(view.snapshot, json["storage"]));
  // To anyone else it would reveal forks that they may not read.
  if (request.Allows(service::Action::kManageCluster, "")) {
    const cluster::ReplicaSize size = QUORATE_TRY(cluster::MeasureReplica(
        request.services.deps.files, repository.objects().objects_directory(), view.snapshot,
        /*may_share=*/!request.node().catalog().ListFamily(repository.partition()).empty()));
    json["storage"]["shared_bytes"] = size.shared;
  }
  return json;
}

Json ShiftJson(const access::AccessShift& shift) {
  Json json = {{"subject", shift.subject},
               {"before", access::LevelName(shift.before)},
               {"after", access::LevelName(shift.after)}};
  if (!shift.token.empty()) {
    json["token"] = shift.token;
  }
  return json;
}

}  // namespace

Json WithNameWarning(const Request& request, const std::string& name, Json answer) {
  if (const auto warning = service::WarningForLetterCase(request.services, request.context, name)) {
    answer["warning"] = *warning;
  }
  return answer;
}

Result<Json> ListRepositories(Request& request) {
  if (!request.stale_age) {
    txn::TransactionManager& catalog = request.node().meta();
    if (const Result<txn::Snapshot> current = txn::AwaitSnapshot(catalog); !current) {
      return service::ReferFailedRead(request.node(), catalog, "", current.error());
    }
  }
  const std::string prefix = FindQueryValue(request.query, "prefix").value_or("");
  const std::optional<PageQuery> page = QUORATE_TRY(request.QueryPage());
  std::vector<cluster::RepositoryDescription> list = ListReadable(
      request,
      page.value_or(PageQuery{.after = {}, .limit = std::numeric_limits<std::size_t>::max()}),
      prefix);
  Json answer;
  if (!page) {
    std::ranges::sort(list, {}, &cluster::RepositoryDescription::name);
  }
  answer["repositories"] = ArrayJson(list, [](const auto& one) { return RepositoryJson(one); });
  if (page) {  // It is a repository of the page, so it reveals none that the caller may not read.
    answer["next"] = list.size() == page->limit ? Json(list.back().partition.value) : Json();
  }
  return answer;
}

Result<Json> PostRepository(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(
      request.body, {"name", "object_format", "default_branch", "replicas", "reuse_name"}));
  const cluster::CreateRepositoryOptions options = QUORATE_TRY(ParseCreate(request, json));
  const Result<service::RepositoryHandle> made =
      AboutName(service::CreateRepository(request.services, request.context, options));
  if (!made) {
    return made.error().code() == Code::kAlreadyExists
               ? RepeatCreation(request, json, options, made.error())
               : made.error();
  }
  request.name = (*made)->name();  // For the access log.
  QUORATE_TRY(KeepDefaultsOf(request, json, options, **made));
  return WithNameWarning(request, request.name, RepositoryJson(request, **made));
}

Result<Json> ShowRepository(Request& request) {
  return Describe(request, *request.view,
                  QUORATE_TRY(request.QueryNumber("refs", 0, 1, kListedRefsMax)));
}

Result<Json> ChangeRepository(Request& request) {
  cluster::Repository& repository = *request.repository;
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"default_branch"}));
  const std::string branch = QUORATE_TRY(json.RequiredText("default_branch"));
  // GitLab would not learn of it, as of a push.
  QUORATE_TRY(service::Authorize(request.node().access(), request.context, service::Action::kPush,
                                 request.name));
  QUORATE_TRY(service::SetDefaultBranch(request.services, request.context, repository, branch));
  return Describe(request, QUORATE_TRY(service::ViewAfterCommit(repository)), 0);
}

Result<Json> PostRename(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"name", "reuse_name"}));
  const access::Renaming renaming{
      .from = request.former_name.empty() ? request.name : request.former_name,
      .to = QUORATE_TRY(RepositoryNameIn(json)),
      .reuses_name = QUORATE_TRY(json.Flag("reuse_name")).value_or(false)};
  const service::RenameReport report = QUORATE_TRY(AboutName(
      service::RenameRepository(request.services, request.context, *request.repository, renaming)));
  Json answer = {{"name", renaming.to},
                 {"from", renaming.from},
                 {"gains", Json::array()},
                 {"losses", Json::array()},
                 {"hooks_begun", report.hooks_begun},
                 {"hooks_ended", report.hooks_ended},
                 {"rules_begun", report.rules_begun},
                 {"rules_ended", report.rules_ended},
                 {"nodes_not_told", IdsJson(report.not_told)}};
  for (const access::AccessShift& shift : report.shifts) {
    answer[shift.after > shift.before ? "gains" : "losses"].push_back(ShiftJson(shift));
  }
  return WithNameWarning(request, renaming.to, std::move(answer));
}

Result<Json> RemoveRepository(Request& request) {
  const bool force = QUORATE_TRY(request.QueryNumber("force", 0, 0, 1)) == 1;
  const bool without_archive = QUORATE_TRY(request.QueryNumber("without_archive", 0, 0, 1)) == 1;
  QUORATE_TRY(
      service::DeleteRepository(request.services, request.context, request.name,
                                {.without_majority = force ? cluster::WithoutMajority::kDelete
                                                           : cluster::WithoutMajority::kRefuse,
                                 .without_archive = without_archive}));
  Json answer = {{"deleted", request.name}};
  if (const auto kinds = request.node().access().FindReservation(request.name); !kinds.empty()) {
    answer["reserved_by"] = kinds;
  }
  return answer;
}

}  // namespace quorate::http
