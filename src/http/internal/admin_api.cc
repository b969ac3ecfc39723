#include "http/internal/admin_api.h"

#include <charconv>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cluster/elsewhere.h"
#include "http/internal/access_api.h"
#include "http/internal/cluster_api.h"
#include "http/internal/config_api.h"
#include "http/internal/consumers_api.h"
#include "http/internal/default_branch.h"
#include "http/internal/fork_api.h"
#include "http/internal/forward.h"
#include "http/internal/identity.h"
#include "http/internal/json_answers.h"
#include "http/internal/repository_change.h"
#include "http/internal/restore_api.h"
#include "http/internal/script_api.h"
#include "http/internal/storage_api.h"
#include "http/internal/transactions_api.h"
#include "http/internal/uri.h"
#include "http/internal/webhook_api.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

constexpr std::string_view kRepositories = "/api/v1/repositories";
constexpr std::size_t kLogLimitDefault = 50;
constexpr std::size_t kLogLimitMax = 10'000;

Json DescribeRepository(const cluster::Repository& repository) {
  return {{"name", repository.name()},
          {"partition", repository.partition().value},
          {"object_format", git::FormatName(repository.format())}};
}

Json EventJson(const txn::RefEvent& event, const std::vector<std::string>& push_options) {
  Json json = {{"lsn", event.lsn.value},     {"transaction", HexEncode(event.transaction_id)},
               {"actor", event.actor},       {"time_unix_micros", event.time_unix_micros},
               {"ref", event.name},          {"old", RefJson(event.before)},
               {"new", RefJson(event.after)}};
  json["push_options"] = push_options;
  return json;
}

// Whether the event dropped commits from its reference. Null if a short walk does not show it. Blocks.
Json ForcedJson(git::ObjectStore& objects, const txn::RefEvent& event) {
  if (!event.before || !event.after || event.name == "HEAD") {
    return false;
  }
  const std::optional<bool> forward = objects.IsAncestorNearby(event.before->id, event.after->id);
  return forward ? Json(!*forward) : Json();
}

// Those that the caller may read.
Result<Json> ListRepositories(const Services& services, const Exchange& exchange) {
  const auto repositories = QUORATE_TRY(services.deps.node.ListRepositories());
  const access::AccessTable& access = services.deps.node.access();
  Json list = Json::array();
  for (const cluster::RepositoryDescription& repository : repositories) {
    if (access.LevelOf(exchange.caller(), repository.name) >= access::Level::kRead) {
      list.push_back({{"name", repository.name},
                      {"partition", repository.partition.value},
                      {"object_format", git::FormatName(repository.format)}});
    }
  }
  return Json{{"repositories", std::move(list)}};
}

Status CheckReplicas(const Json& replicas, const cluster::Node& node) {
  constexpr std::size_t kReplicas = 3;
  if (!replicas.is_number_integer()) {
    return Error(Code::kInvalidArgument, "\"replicas\" must be a whole number");
  }
  if (replicas == 1 || (replicas == kReplicas && node.DescribeNodes().size() >= kReplicas)) {
    return Ok();
  }
  return Error(
      Code::kInvalidArgument,
      replicas.dump() +
          " replicas: the cluster decides: three replicas, or one with fewer than three nodes");
}

Result<cluster::CreateRepositoryOptions> ParseCreate(const std::string& body,
                                                     const cluster::Node& node) {
  const Json json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) {
    return Error(Code::kInvalidArgument, "the body must be a JSON object");
  }
  cluster::CreateRepositoryOptions options;
  for (const auto& member : json.items()) {
    if (member.key() == "replicas") {
      QUORATE_TRY(CheckReplicas(member.value(), node));
      continue;
    }
    if (!member.value().is_string()) {
      return Error(Code::kInvalidArgument, "\"" + member.key() + "\" must be a string");
    }
    const auto value = member.value().get<std::string>();
    if (member.key() == "name") {
      options.name = value;
    } else if (member.key() == "object_format") {
      const std::optional<git::ObjectFormat> format = git::ParseFormatName(value);
      if (!format.has_value()) {
        return Error(Code::kInvalidArgument, "object_format must be sha1 or sha256");
      }
      options.format = *format;
    } else if (member.key() == "default_branch") {
      options.default_branch = FullBranchName(value);
    } else {
      return Error(Code::kInvalidArgument,
                   "unknown member \"" + member.key() +
                       "\"; there are name, object_format, default_branch and replicas");
    }
  }
  QUORATE_TRY(cluster::Node::CheckRepositoryName(options.name));
  return options;
}

Awaitable<void> Create(const Services& services, Exchange& exchange) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  Result<cluster::CreateRepositoryOptions> request = ParseCreate(*body, services.deps.node);
  if (!request) {
    co_await SendJsonError(exchange, request.error());
    co_return;
  }
  exchange.notes().repository = request->name;
  if (!services.deps.node.access().MayCreate(exchange.caller(), request->name)) {
    Refusal refusal =
        exchange.caller().user.empty()
            ? NeedsCredential()
            : Refusal{.status = 403,
                      .message = exchange.actor() + " may not create " + request->name};
    co_await Refuse(exchange, Surface::kApi, std::move(refusal));
    co_return;
  }
  auto start = [&services, &request](Callback<Result<RepositoryHandle>> done) {
    services.deps.node.CreateRepository(*std::move(request), std::move(done));
  };
  const Result<RepositoryHandle> created =
      co_await net::AwaitCallback<Result<RepositoryHandle>>(std::move(start));
  if (!created) {
    co_await SendJsonError(exchange, created.error());
    co_return;
  }
  const Json json = DescribeRepository(**created);
  co_await SendJson(exchange, 201, json);
}

Awaitable<void> Delete(const Services& services, Exchange& exchange, std::string name) {
  auto start = [&services, &name](Callback<Status> done) {
    services.deps.node.DeleteRepository(name, std::move(done));
  };
  const Status deleted = co_await net::AwaitCallback<Status>(std::move(start));
  if (!deleted) {
    co_await SendJsonError(exchange, deleted.error());
    co_return;
  }
  Json json = Json::object();
  json["deleted"] = name;
  co_await SendJson(exchange, 200, json);
}

// The first references with their last change. One that an import made may have no change of its own.
Result<Json> ReferencesJson(const RepositoryView& view, std::size_t limit) {
  std::vector<txn::Ref> refs;
  QUORATE_TRY(view.snapshot.ForEachRef(view.info.id, "refs/", [&](const txn::Ref& ref) {
    refs.push_back(ref);
    return refs.size() < limit;
  }));
  Json list = Json::array();
  for (const txn::Ref& ref : refs) {
    Json json = {{"ref", ref.name}, {"id", RefJson(ref.value)}};
    const auto events = QUORATE_TRY(view.snapshot.History(view.info.id, ref.name, 1));
    if (!events.empty()) {
      json["actor"] = events.front().actor;
      json["time_unix_micros"] = events.front().time_unix_micros;
    }
    list.push_back(std::move(json));
  }
  return list;
}

Awaitable<void> Describe(const Services& services, Exchange& exchange, std::string name,
                         std::size_t references = 0) {
  const Result<RepositoryHandle> repository = co_await FindRepository(services, std::move(name));
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  auto describe = [&repository, references](const RepositoryView& view) -> Result<Json> {
    Json json = DescribeRepository(**repository);
    json["head"] = RefJson(view.info.head);
    json["ref_version"] = view.info.ref_version.value;
    json["applied"] = view.snapshot.lsn().value;
    if (references > 0) {
      json["refs"] = QUORATE_TRY(ReferencesJson(view, references));
    }
    json["storage"] = StorageJson(QUORATE_TRY((*repository)->DescribeStorage()));
    return json;
  };
  const Result<Json> json = co_await ReadRepository(services, **repository, std::move(describe));
  if (!json) {
    co_await SendJsonError(exchange, json.error());
    co_return;
  }
  co_await SendJson(exchange, 200, *json);
}

std::optional<std::size_t> ParseLimit(std::string_view query, std::string_view name,
                                      std::size_t otherwise) {
  const std::optional<std::string> text = FindQueryValue(query, name);
  if (!text.has_value()) {
    return otherwise;
  }
  std::size_t limit = 0;
  const auto parsed = std::from_chars(text->data(), text->data() + text->size(), limit);
  const bool good = parsed.ec == std::errc() && parsed.ptr == text->data() + text->size();
  return good && limit >= 1 && limit <= kLogLimitMax ? std::optional(limit) : std::nullopt;
}

Awaitable<void> ShowLog(const Services& services, Exchange& exchange, std::string name,
                        std::string_view query) {
  const std::optional<std::size_t> limit = ParseLimit(query, "limit", kLogLimitDefault);
  if (!limit.has_value()) {
    const Error error(Code::kInvalidArgument,
                      "limit must be between 1 and " + std::to_string(kLogLimitMax));
    co_await SendJsonError(exchange, error);
    co_return;
  }
  const Result<RepositoryHandle> repository = co_await FindRepository(services, std::move(name));
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  const std::string ref = FindQueryValue(query, "ref").value_or("");
  // Each of these events costs a walk of commits.
  const std::size_t compared = FindQueryValue(query, "forced") == "true" ? kLogLimitDefault : 0;
  auto read = [&](const RepositoryView& view) -> Result<Json> {
    Json list = Json::array();
    for (const txn::RefEvent& event :
         QUORATE_TRY(view.snapshot.History(view.info.id, ref, *limit))) {
      const auto options = QUORATE_TRY(view.snapshot.PushOptionsOf(view.info.id, event.lsn));
      Json& json = list.emplace_back(EventJson(event, options));
      if (list.size() <= compared) {
        json["forced"] = ForcedJson((*repository)->objects(), event);
      }
    }
    return Json{{"events", std::move(list)}};
  };
  const Result<Json> json = co_await ReadRepository(services, **repository, std::move(read));
  if (!json) {
    co_await SendJsonError(exchange, json.error());
    co_return;
  }
  co_await SendJson(exchange, 200, *json);
}

Awaitable<void> List(const Services& services, Exchange& exchange) {
  auto start = [&services](Callback<Result<txn::Snapshot>> done) {
    services.deps.node.meta().ReadSnapshot(std::move(done));
  };
  const Result<txn::Snapshot> current =
      co_await net::AwaitCallback<Result<txn::Snapshot>>(std::move(start));
  if (!current) {
    co_await SendJsonError(exchange, current.error());
    co_return;
  }
  auto work = [&services, &exchange] { return ListRepositories(services, exchange); };
  const Result<Json> json = co_await net::OnPool(services.deps.git, std::move(work));
  if (!json) {
    co_await SendJsonError(exchange, json.error());
    co_return;
  }
  co_await SendJson(exchange, 200, *json);
}

// The parts of a path below "/api/v1/repositories/".
struct RepositoryPath {
  std::string_view name;  // Escaped.
  // "log", "changes", "config", "consumers", "transactions", "gc", "fsck", "purge", "fork", "restore"; empty:
  // the repository itself.
  std::string_view resource{};
  std::string_view argument{};  // "config/ARGUMENT", "consumers/ARGUMENT", "transactions/ARGUMENT".
};

// If the name of a repository ends like a resource, clients must escape its slashes: "a%2Flog".
RepositoryPath ParseRepositoryPath(std::string_view rest, std::string_view method) {
  for (const std::string_view resource :
       {"log", "changes", "config", "consumers", "gc", "fsck", "purge", "fork", "restore"}) {
    // A job is only begun. So GET and DELETE of the repository "a/gc" need no escape.
    const bool is_job = resource == "gc" || resource == "fsck" || resource == "purge" ||
                        resource == "fork" || resource == "restore";
    if (is_job && method != "POST") {
      continue;
    }
    if (rest.size() > resource.size() + 1 && rest.ends_with(resource) &&
        rest[rest.size() - resource.size() - 1] == '/') {
      return {.name = rest.substr(0, rest.size() - resource.size() - 1), .resource = resource};
    }
  }
  for (const std::string_view resource : {"config", "consumers", "transactions"}) {
    const std::string between = "/" + std::string(resource) + "/";
    const auto at = rest.rfind(between);
    if (at == std::string_view::npos || at == 0) {
      continue;
    }
    const std::string_view argument = rest.substr(at + between.size());
    const bool deeper = argument.find('/') != std::string_view::npos;
    if (!deeper || (resource == "consumers" && argument.ends_with("/ack"))) {
      return {.name = rest.substr(0, at), .resource = resource, .argument = argument};
    }
  }
  return {.name = rest};
}

Awaitable<void> HandleResource(const Services& services, Exchange& exchange,
                               const RepositoryPath& path, std::string name,
                               std::string_view query) {
  const bool sets = path.resource == "config" && !path.argument.empty();
  const std::string_view allowed = sets ? "PUT" : "GET";
  if (path.resource == "consumers") {
    co_await HandleConsumers(services, exchange, std::move(name), path.argument);
  } else if (path.resource == "gc") {
    co_await JoinPacks(services, exchange, std::move(name));
  } else if (path.resource == "fsck") {
    co_await CheckObjects(services, exchange, std::move(name));
  } else if (path.resource == "purge") {
    co_await PurgeObjects(services, exchange, std::move(name));
  } else if (path.resource == "fork") {
    co_await ForkRepository(services, exchange, std::move(name));
  } else if (path.resource == "restore") {
    co_await RestoreFromArchive(services, exchange, std::move(name));
  } else if (exchange.head().method() != allowed) {
    co_await SendMethodNotAllowed(exchange, allowed);
  } else if (sets) {
    co_await SetConfig(services, exchange, std::move(name), path.argument);
  } else if (path.resource == "config") {
    co_await ListConfig(services, exchange, std::move(name), query);
  } else if (path.resource == "log") {
    co_await ShowLog(services, exchange, std::move(name), query);
  } else if (path.resource == "changes") {
    co_await ShowChanges(services, exchange, std::move(name), query);
  } else {
    co_await ShowTransaction(services, exchange, std::move(name), path.argument);
  }
}

access::Level LevelFor(const RepositoryPath& path, std::string_view method) {
  if (method == "GET" || path.resource == "fork") {
    return access::Level::kRead;
  }
  return path.resource == "consumers" ? access::Level::kWrite : access::Level::kAdmin;
}

// Returns whether the request is answered, because this node has no replica of the repository or
// cannot open it. Otherwise the handler finds the repository open, or reports that there is none.
Awaitable<bool> AnsweredElsewhere(const Services& services, Exchange& exchange, std::string name) {
  const Result<RepositoryHandle> repository = co_await FindRepository(services, std::move(name));
  if (repository || repository.error().code() == Code::kNotFound) {
    co_return false;
  }
  Status answered = repository.error();
  if (cluster::ElsewhereOf(repository.error()) != nullptr) {
    answered = co_await Forward(services, exchange, repository.error(), SendJsonError);
  }
  if (!answered) {
    co_await SendJsonError(exchange, answered.error());
  }
  co_return true;
}

// `rest` is what follows "/api/v1/repositories/".
Awaitable<void> HandleOne(const Services& services, Exchange& exchange, std::string_view rest,
                          std::string_view query) {
  const std::string_view method = exchange.head().method();
  const RepositoryPath path = ParseRepositoryPath(rest, method);
  std::optional<std::string> name = PercentDecode(path.name);
  const Status valid = name.has_value() ? cluster::Node::CheckRepositoryName(*name)
                                        : Status(Error(Code::kInvalidArgument, "malformed escape"));
  if (!valid) {
    co_await SendJsonError(exchange, valid.error());
    co_return;
  }
  exchange.notes().repository = *name;
  const bool identified = co_await Identify(services, exchange, Surface::kApi, *name);
  if (!identified) {
    co_return;
  }
  std::optional<Refusal> refusal = path.resource == "restore"
                                       ? WhyNotAdministrator(services, exchange)
                                       : WhyNot(services, exchange, *name, LevelFor(path, method));
  if (refusal) {
    co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
    co_return;
  }
  // Every node can delete a repository: it changes the directory of the cluster.
  const bool deletes = path.resource.empty() && method == "DELETE";
  if (!deletes) {
    const bool answered = co_await AnsweredElsewhere(services, exchange, *name);
    if (answered) {
      co_return;
    }
  }
  if (!path.resource.empty()) {
    co_await HandleResource(services, exchange, path, std::move(*name), query);
  } else if (method == "GET") {
    const std::optional<std::size_t> references = ParseLimit(query, "refs", 0);
    if (references) {
      co_await Describe(services, exchange, std::move(*name), *references);
    } else {
      const Error error(Code::kInvalidArgument,
                        "refs must be between 1 and " + std::to_string(kLogLimitMax));
      co_await SendJsonError(exchange, error);
    }
  } else if (method == "PATCH") {
    const bool changed = co_await ChangeRepository(services, exchange, *name);
    if (changed) {
      co_await Describe(services, exchange, std::move(*name));
    }
  } else if (method == "DELETE") {
    co_await Delete(services, exchange, std::move(*name));
  } else {
    co_await SendMethodNotAllowed(exchange, "GET, PATCH, DELETE");
  }
}

}  // namespace

Awaitable<void> HandleAdminApi(const Services& services, Exchange& exchange, std::string_view path,
                               std::string_view query) {
  const std::string_view method = exchange.head().method();
  if (path.starts_with(kRepositories) && path.size() > kRepositories.size() + 1 &&
      path[kRepositories.size()] == '/') {
    co_await HandleOne(services, exchange, path.substr(kRepositories.size() + 1), query);
    co_return;
  }
  if (path == "/api/v1/server" && method == "GET") {
    const Json json = {{"version", kAgent.substr(kAgent.find('/') + 1)},
                       {"ssh", !services.options.ssh_socket.empty()},
                       {"has_users", services.deps.node.access().has_users()}};
    co_await SendJson(exchange, 200, json);
    co_return;
  }
  // Only the nodes with a replica know how far webhooks are.
  std::string repository = path.starts_with(kWebhooksPath)
                               ? FindQueryValue(query, "repository").value_or("")
                               : std::string();
  const bool identified = co_await Identify(services, exchange, Surface::kApi, repository);
  if (!identified) {
    co_return;
  }
  if (!repository.empty()) {
    if (std::optional<Refusal> refusal =
            WhyNot(services, exchange, repository, access::Level::kAdmin)) {
      co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
      co_return;
    }
    const bool answered = co_await AnsweredElsewhere(services, exchange, std::move(repository));
    if (answered) {
      co_return;
    }
  }
  if (path.starts_with(kClusterPath)) {
    if (std::optional<Refusal> refusal = WhyNotAdministrator(services, exchange)) {
      co_await Refuse(exchange, Surface::kApi, *std::move(refusal));
    } else {
      co_await HandleClusterApi(services, exchange, path);
    }
  } else if (path.starts_with(kWebhooksPath)) {
    co_await HandleWebhookApi(services, exchange, path, query);
  } else if (path.starts_with(kScriptsPath)) {
    co_await HandleScriptApi(services, exchange, path, query);
  } else if (IsAccessPath(path)) {
    co_await HandleAccessApi(services, exchange, path);
  } else if (path == kRepositories) {
    if (method == "GET") {
      co_await List(services, exchange);
    } else if (method == "POST") {
      co_await Create(services, exchange);
    } else {
      co_await SendMethodNotAllowed(exchange, "GET, POST");
    }
  } else {
    const Error error(Code::kNotFound, "no such resource");
    co_await SendJsonError(exchange, error);
  }
}

}  // namespace quorate::http
