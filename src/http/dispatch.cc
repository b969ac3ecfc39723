#include "http/dispatch.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/catch_exceptions.h"
#include "base/percent.h"
#include "http/common/forward.h"
#include "http/common/identity.h"
#include "http/common/json_request.h"
#include "http/common/request_id.h"
#include "http/common/stale_answers.h"
#include "http/common/text_answers.h"
#include "http/git/git_channel.h"
#include "http/git/http_path.h"
#include "http/git/receive_pack.h"
#include "http/go_import.h"
#include "http/lfs/lfs_caller.h"
#include "http/lfs/lfs_route.h"
#include "http/page.h"
#include "http/route_match.h"
#include "http/transport/uri.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/letter_case.h"
#include "service/push/first_push.h"
#include "service/route.h"

namespace quorate::http {
namespace {

// The node that has passed this request on would have created its repository.
constexpr std::string_view kCreatesHeader = "Quorate-Forwarded-Creates";

unsigned StatusOf(TargetRefusal::Kind kind) {
  switch (kind) {
    case TargetRefusal::Kind::kMalformed:
      return 400;
    case TargetRefusal::Kind::kForbidden:
      return 403;
    case TargetRefusal::Kind::kNotFound:
      return 404;
  }
  QUORATE_CHECK(false);
}

// Git requests for a repository "api/..." are not for the admin API. They get the error for an
// invalid name.
bool IsAdminApi(std::string_view path) {
  const bool git = path.ends_with("/info/refs") || path.ends_with("/git-receive-pack") ||
                   path.ends_with("/git-upload-pack");
  return path.starts_with("/api/") && (!git || path.starts_with("/api/v1/repositories/"));
}

Status AuthorizeRoute(const Route& route, const Request& request) {
  const access::AccessTable& table = request.node().access();
  if (route.action == service::Action::kManageCredentials) {
    return service::Authorize(table, request.context, route.action, request.arguments.front());
  }
  const bool scope_in_body = service::HasScope(route.action) && request.name.empty();
  return service::Authorize(table, request.context,
                            scope_in_body ? service::Action::kShowOwn : route.action, request.name);
}

// These lead the repository's group or write the archive.
bool NeedsFullNode(const Route& route) {
  return route.action == service::Action::kRestore ||
         route.action == service::Action::kRestoreWithin || route.path.ends_with("/gc") ||
         route.path.ends_with("/purge");
}

bool IsOfGit(const Route& route) {
  return route.path.starts_with("/{repository}/git-") ||
         route.path.starts_with("/{repository}/info/refs");
}

bool Creates(const Route& route, const Request& request) {
  if (route.runs == Runs::kAtReplicaOrNew && request.repository == nullptr) {
    return route.method == "PUT" || route.path.ends_with("/git-receive-pack");
  }
  return route.runs == Runs::kAnywhere && route.action == service::Action::kCreate;
}

Status CheckRunsHere(const Route& route, const Request& request) {
  QUORATE_TRY(Creates(route, request) ? request.node().membership().CheckWithinShare(request.name)
                                      : Ok());
  if (request.repository == nullptr && IsOfGit(route)) {
    return request.node().membership().CheckDisksServe(/*creates=*/true);
  }
  if (NeedsFullNode(route)) {
    return request.node().membership().CheckMayLead(
        request.node().catalog().Knows(request.name) ? request.name : "");
  }
  if (route.runs == Runs::kAnywhere) {
    return request.node().membership().CheckDisksServe(route.action == service::Action::kCreate);
  }
  return route.path.ends_with("/fork")
             ? request.node().membership().CheckDisksServe(/*creates=*/true, request.name)
             : Ok();
}

// For the access log and the metrics.
std::string_view LfsServiceOf(const Route& route) {
  if (route.path.ends_with("/{oid}")) {
    return route.method == "GET" ? "download" : "upload";
  }
  return route.path.substr(route.path.rfind('/') + 1);
}

// Depends only on the URL, so it reveals no name.
Awaitable<void> SendErrorOfAmbiguousName(Exchange& exchange, const Error& error) {
  const Error explained(Code::kNotFound,
                        error.message() + "; if the name is longer, write .git after it");
  const Error& sent = error.code() == Code::kNotFound ? explained : error;
  co_await SendError(exchange, sent);
}

// For a route that takes no body: its handler would ignore a member such as "dry_run".
Awaitable<Status> CheckBodyAsksForNothing(Exchange& exchange) {
  constexpr std::size_t kBytesMax = 4 << 10;
  const Result<std::string> body = co_await ReadWholeBody(exchange, kBytesMax, nullptr);
  if (!body && body.error().code() != Code::kResourceExhausted) {
    co_return body.error();
  }
  if (!body || (!body->empty() && !JsonRequest::Parse(*body, {}))) {
    co_return Error(Code::kInvalidArgument, "this request takes no body");
  }
  co_return Ok();
}

// One request.
class Dispatcher final : private service::ReplicaRequest {
 public:
  Dispatcher(const Frontend& frontend, Exchange& exchange)
      : exchange_(exchange), request_{.frontend = frontend, .services = frontend.services} {}

  Awaitable<void> Run();

 private:
  void NameRequest();
  void NoteCaller();
  Awaitable<void> RunGit(std::string_view path);
  Awaitable<void> RunDownload(std::string_view path, DownloadPath download);
  Awaitable<bool> IsForgeLink(std::string_view path, DownloadPath download);
  Awaitable<bool> RedirectIfRepository(std::string_view path, const std::string& source);
  bool MayReadRepository(const std::string& name) const;
  Awaitable<void> RunLfs(std::string_view path);
  Awaitable<void> RefusePushTarget(std::string why);
  Awaitable<void> RunRoute(RouteMatch match);
  Awaitable<Status> IdentifyCaller(service::Action action);
  Status Admit(const Route& route);
  Awaitable<void> Refuse(Error error);
  Awaitable<Result<service::RepositoryHandle>> Find() override;
  Awaitable<Status> ServeHere(service::RepositoryHandle repository) override;
  Awaitable<Status> PassOn(Error elsewhere) override;
  bool Rewind() override;
  bool IsLongPoll() const override { return route_->path.ends_with("/changes"); }
  Awaitable<Status> RunBlocking(const Route& route);
  template <class T>
  Awaitable<Result<T>> Call(const Route& route, Result<T> (*handler)(Request&));

  Exchange& exchange_;
  const Route* route_ = nullptr;
  bool is_push_ = false;
  std::size_t lasting_headers_ = 0;  // Of the answer; the others belong to one attempt.
  std::optional<service::RequestTable::Entry> entry_;
  std::optional<service::CallerPool> commands_;
  Request request_;
  BodyMemory body_memory_{request_.services.admission};
  SendFailure send_error_ = SendJsonError;
  std::optional<txn::Snapshot> snapshot_;  // With Runs::kAtCurrentReplica.
};

void Dispatcher::NameRequest() {
  std::string& id = exchange_.notes().request_id;
  id =
      GivenRequestId(exchange_.head().Find(kRequestIdHeader), exchange_.head().Find("traceparent"));
  if (id.empty()) {
    env::Random& random = request_.node().metadata().random;
    const std::uint64_t first = random.Next();
    id = fmt::format("{:016x}{:016x}", first, random.Next());
  }
  exchange_.response().AddHeader(kRequestIdHeader, id);
}

Awaitable<void> Dispatcher::Run() {
  NameRequest();
  const std::string_view target = exchange_.head().target();
  const std::string_view path = target.substr(0, target.find('?'));
  request_.host = exchange_.head().Find("host");
  request_.query = target.substr(std::min(path.size() + 1, target.size()));
  if (!exchange_.head().Find(kForwardedHeader).empty()) {
    exchange_.response().AddHeader(kUnderstoodHeader, "1");
  }
  const bool is_health = path == "/readyz" || path == "/livez" || path == "/metrics";
  if (!is_health && !IsAdminApi(path) && !IsPageFile(path)) {
    co_return co_await RunGit(path);
  }
  exchange_.notes().service = is_health ? "health" : IsPageFile(path) ? "page" : "api";
  Result<RouteMatch> match = MatchRoute(exchange_.head().method(), path, request_.query);
  if (!match) {
    co_return co_await SendJsonError(exchange_, match.error());
  }
  co_await RunRoute(*std::move(match));
}

Awaitable<void> Dispatcher::RunGit(std::string_view path) {
  send_error_ = SendGitError;
  std::variant<GitTarget, TargetRefusal> parsed = ParseGitTarget(exchange_.head().target());
  const std::optional<DownloadPath> download = ParseDownloadPath(path);
  if (auto* target = std::get_if<GitTarget>(&parsed)) {
    const bool info_refs = target->endpoint == GitTarget::Endpoint::kInfoRefs;
    if (download && !info_refs && exchange_.head().method() == "GET") {  // Git would use POST.
      co_return co_await RunDownload(path, *download);
    }
    exchange_.notes().service =
        (info_refs ? "info/refs " : "") + std::string(target->service_name());
    RouteMatch match = MatchGitRoute(exchange_.head().method(), std::move(*target));
    co_return co_await RunRoute(std::move(match));
  }
  if (download && download->has_suffix) {
    co_return co_await RunDownload(path, *download);
  }
  const bool is_of_go =
      exchange_.head().method() == "GET" && FindQueryValue(request_.query, "go-get") == "1";
  const PageAddress page = is_of_go ? PageAddress::kNone : PageAddressOf(exchange_.head(), path);
  if (page == PageAddress::kExplicit) {
    co_return co_await SendPage(exchange_);
  }
  if (path.contains("/info/lfs/")) {
    co_return co_await RunLfs(path);
  }
  TargetRefusal& refusal = std::get<TargetRefusal>(parsed);
  if (path.ends_with("/git-receive-pack") && exchange_.head().method() == "POST") {
    is_push_ = true;
    co_return co_await RefusePushTarget(std::move(refusal.message));
  }
  if (is_of_go) {
    co_return co_await SendGoImport(request_.frontend, exchange_, path);
  }
  if (download) {
    co_await RunDownload(path, *download);
  } else if (page != PageAddress::kNone) {
    co_await SendPage(exchange_);
  } else {
    co_await SendText(exchange_, StatusOf(refusal.kind), refusal.message);
  }
}

Awaitable<void> Dispatcher::RunDownload(std::string_view path, DownloadPath download) {
  const bool is_forge_link = co_await IsForgeLink(path, download);
  if (is_forge_link) {
    co_return co_await SendPage(exchange_);
  }
  exchange_.notes().service = "download";
  if (download.may_have_longer_name) {
    send_error_ = SendErrorOfAmbiguousName;
  }
  Result<RouteMatch> match = MatchDownloadRoute(exchange_.head().method(), download);
  if (!match) {
    co_return co_await SendError(exchange_, match.error());
  }
  const bool redirected = co_await RedirectIfRepository(path, match->repository);
  if (!redirected) {
    co_await RunRoute(*std::move(match));
  }
}

// A browser gets the page for "a/blob/main/raw/b/c" and "a/-/raw/b/c", unless the caller can download from
// "a/blob/main" or "a/-". A missing repository and a forbidden one give the same answer.
Awaitable<bool> Dispatcher::IsForgeLink(std::string_view path, DownloadPath download) {
  if (download.has_suffix || PageAddressOf(exchange_.head(), path) == PageAddress::kNone ||
      !HasForgeView(path.substr(0, 1 + download.repository.size())) ||
      !exchange_.head().Find(kForwardedHeader).empty()) {
    co_return false;
  }
  const Status identified = co_await IdentifyCaller(service::Action::kRead);
  co_return !identified || !MayReadRepository(PercentDecodeLeniently(download.repository));
}

bool Dispatcher::MayReadRepository(const std::string& name) const {
  return request_.node().catalog().Knows(name) && request_.Allows(service::Action::kRead, name);
}

// The URL of a repository such as "a/raw/b/c" leads a browser to its page, unless the caller can
// download from `source`, which is "a" here.
Awaitable<bool> Dispatcher::RedirectIfRepository(std::string_view path, const std::string& source) {
  const std::string name = PercentDecodeLeniently(path.substr(1));
  if (PageAddressOf(exchange_.head(), path) != PageAddress::kBareName ||
      !request_.node().catalog().Knows(name) || !exchange_.head().Find(kForwardedHeader).empty()) {
    co_return false;
  }
  const Status identified = co_await IdentifyCaller(service::Action::kRead);
  if (!identified || !request_.Allows(service::Action::kRead, name) || MayReadRepository(source)) {
    co_return false;
  }
  co_await RedirectToExplicitAddress(exchange_, path);
  co_return true;
}

Awaitable<void> Dispatcher::RunLfs(std::string_view path) {
  send_error_ = SendLfsError;
  Result<RouteMatch> match = MatchLfsRoute(exchange_.head().method(), path);
  if (!match) {
    co_return co_await SendLfsError(exchange_, match.error());
  }
  if (match->route != nullptr) {
    exchange_.notes().service = "lfs " + std::string(LfsServiceOf(*match->route));
    request_.lfs.action = match->route->action;
    request_.lfs.repository = match->repository;
  }
  co_await RunRoute(*std::move(match));
}

// The path of a push names no repository. Only users get their commands parsed, for the report.
Awaitable<void> Dispatcher::RefusePushTarget(std::string why) {
  Status admitted = co_await IdentifyCaller(service::Action::kPush);
  if (admitted) {
    admitted =
        service::Authorize(request_.node().access(), request_.context, service::Action::kShowOwn);
  }
  if (!admitted) {
    co_return co_await SendError(exchange_, admitted.error());
  }
  const Error invalid(Code::kInvalidArgument, std::move(why));
  co_await Refuse(invalid);
}

void Dispatcher::NoteCaller() {
  ExchangeNotes& notes = exchange_.notes();
  notes.user = request_.context.caller.user;
  notes.credential = request_.context.caller.credential;
  request_.context.request_id = notes.request_id;
}

Awaitable<Status> Dispatcher::IdentifyCaller(service::Action action) {
  if (!request_.lfs.repository.empty()) {
    const Status identified = co_await IdentifyLfsCaller(request_, exchange_);
    NoteCaller();
    co_return identified;
  }
  Result<service::RequestContext> context =
      co_await Identify(request_.frontend, exchange_, action, request_.name);
  if (!context) {
    co_return std::move(context).error();
  }
  request_.context = *std::move(context);
  if (action == service::Action::kPush) {
    request_.context.server_url = ServerUrlOf(request_, exchange_);
  }
  NoteCaller();
  co_return Ok();
}

Awaitable<void> Dispatcher::RunRoute(RouteMatch match) {
  exchange_.notes().repository = request_.name = std::move(match.repository);
  request_.arguments = std::move(match.arguments);
  if (match.route == nullptr) {
    co_return co_await SendMethodNotAllowed(exchange_, match.allowed);
  }
  route_ = match.route;
  const Route& route = *route_;
  is_push_ = route.path.ends_with("/git-receive-pack");
  if (route.action != service::Action::kProbe) {
    const Status identified = co_await IdentifyCaller(route.action);
    if (!identified) {
      co_return co_await send_error_(exchange_, identified.error());
    }
  }
  // The times would show others whether a repository exists, and how busy it is.
  if (!request_.name.empty() && request_.Allows(service::Action::kRead, request_.name)) {
    exchange_.response().ShowTimes();
  }
  if (Status allowed = Admit(route); !allowed) {
    co_return co_await Refuse(std::move(allowed).error());
  }
  request_.context.may_be_stale = MayBeStale(exchange_.head(), route.action);
  lasting_headers_ = exchange_.response().added_headers().size();
  const Status answered =
      co_await service::ServeAtReplica(request_.node(), request_.context, request_.name,
                                       EffectOfRequest(exchange_, /*is_write=*/false), *this);
  if (!answered &&
      !exchange_.response().started()) {  // Otherwise the missing end tells the client.
    co_await Refuse(answered.error());
  }
}

Status Dispatcher::Admit(const Route& route) {
  QUORATE_TRY(AuthorizeRoute(route, request_));
  if (route.action == service::Action::kProbe) {
    return Ok();
  }
  const HttpOptions& options = request_.frontend.options;
  Result<service::RequestTable::Entry> entry = request_.services.admission.Enter(
      exchange_.client(),
      {NameCaller(options, exchange_, request_.context, request_.name), request_.name},
      options.connections_max);
  if (!entry) {
    exchange_.response().CloseAfterwards();  // Its connection is one of the last.
    return std::move(entry).error();
  }
  entry_.emplace(*std::move(entry));
  return Ok();
}

// Git shows nothing of a refused POST but a report. Only 401 makes it ask for a credential.
Awaitable<void> Dispatcher::Refuse(Error error) {
  if (route_ != nullptr && route_->path.ends_with("git-receive-pack")) {
    error = service::AdviseOnMissing(request_.services, request_.context, request_.name,
                                     std::move(error));
  }
  if (!is_push_ || error.code() == Code::kUnauthenticated) {
    co_return co_await send_error_(exchange_, error);
  }
  Result<service::RepositoryHandle> refused = std::move(error);
  const Status answered = co_await HandleReceivePack(
      request_.frontend, exchange_, std::move(request_.context), request_.name, std::move(refused));
  QUORATE_CHECK(answered.has_value());
}

Awaitable<Result<service::RepositoryHandle>> Dispatcher::Find() {
  if (route_->runs < Runs::kAtReplica) {
    co_return service::RepositoryHandle();
  }
  const env::StageTimer timer(exchange_.client().times(), env::Stage::kWaking);
  const service::Services& services = request_.services;
  if (is_push_ && exchange_.head().Find(kTransactionHeader).empty() &&
      service::MayCreateUnasked(services, request_.context, request_.name)) {
    Result<service::RepositoryHandle> made = co_await CreateForReceivePack(
        request_.frontend, exchange_, request_.context, request_.name);
    if (!made || *made != nullptr) {
      request_.context.has_created = made.has_value();
      co_return made;
    }
  }
  Result<service::RepositoryHandle> found =
      co_await service::FindRepository(services, request_.name);
  if (!found && route_->runs == Runs::kAtReplicaOrNew) {
    const bool creates =
        services.options.create_on_push || (!exchange_.head().Find(kForwardedHeader).empty() &&
                                            !exchange_.head().Find(kCreatesHeader).empty());
    co_return co_await service::FoundForPush(services, request_.context, request_.name,
                                             std::move(found), creates);
  }
  if (!found && IsOfGit(*route_)) {
    co_return co_await service::SuggestLetterCase(services, request_.context, request_.name,
                                                  found.error());
  }
  // The client has used a former name. Git's handlers tell it so, and authorize by the present one.
  if (found && (*found)->name() != request_.name && !IsOfGit(*route_)) {
    request_.former_name = std::exchange(request_.name, (*found)->name());
    if (Status allowed = AuthorizeRoute(*route_, request_); !allowed) {
      co_return std::move(allowed).error();
    }
  }
  co_return found;
}

Awaitable<Status> Dispatcher::ServeHere(service::RepositoryHandle repository) {
  constexpr std::size_t kRepeatedBodyBytesMax = 64 << 10;
  request_.repository = std::move(repository);
  if (const Status here = CheckRunsHere(*route_, request_);
      !here && exchange_.head().Find(kForwardedHeader).empty()) {
    const Status forwarded = co_await PassOn(here.error());
    if (forwarded) {  // Otherwise this node does what it can.
      co_return forwarded;
    }
  }
  if (request_.name.empty() || route_->runs >= Runs::kAtReplica) {
    AllowStaleAnswer(request_, exchange_, request_.repository);
  }
  if (exchange_.notes().service == "download") {  // Errors about the contents are JSON.
    send_error_ = SendJsonError;
  }
  exchange_.body().Keep(kRepeatedBodyBytesMax);
  if (const auto* handler = std::get_if<Route::Streaming>(&route_->handler)) {
    co_await (*handler)(request_, exchange_);
    co_return Ok();
  }
  const auto* const handler = std::get_if<Route::Serving>(&route_->handler);
  auto serve = handler != nullptr ? (*handler)(request_, exchange_) : RunBlocking(*route_);
  co_return co_await std::move(serve);
}

Awaitable<Status> Dispatcher::PassOn(Error elsewhere) {
  if (!exchange_.head().Find(kForwardedHeader).empty()) {
    exchange_.response().AddHeader(kMovedHeader,
                                   PercentEncode(elsewhere.message().substr(0, 500), ""));
    co_return elsewhere;
  }
  const bool is_lfs = !request_.lfs.repository.empty();
  std::vector<Header> headers = is_lfs ? ForwardedLfsClient(request_) : std::vector<Header>();
  if (route_->runs == Runs::kAtReplicaOrNew && request_.services.options.create_on_push) {
    headers.emplace_back(kCreatesHeader, "1");
  }
  if (!request_.context.server_url.empty()) {
    headers.emplace_back(kServerUrlHeader, request_.context.server_url);
  }
  const bool is_write = route_->action == service::Action::kPush && !is_lfs && !IsOfGit(*route_);
  co_return co_await Forward(std::move(headers), request_.frontend, exchange_, request_.context,
                             elsewhere, send_error_, is_write);
}

bool Dispatcher::Rewind() {
  if (exchange_.response().started() || !exchange_.body().is_kept()) {
    return false;
  }
  exchange_.body().Rewind();
  exchange_.response().added_headers().resize(lasting_headers_);
  request_.repository.reset();
  request_.stale_age.reset();
  return true;
}

template <class T>
Awaitable<Result<T>> Dispatcher::Call(const Route& route, Result<T> (*handler)(Request&)) {
  const bool is_urgent = route.runs == Runs::kWithoutMajority;
  env::StrandPool& commands = commands_.emplace(
      request_.services.admission.Threads(service::ThreadsFor::kCommands, exchange_.client()));
  return net::OnPool(is_urgent ? request_.status_pool() : commands, [this, handler] {
    const env::StageTimes::OnThisThread timing(exchange_.client().times());
    return CatchExceptions([this, handler]() -> Result<T> {
      if (snapshot_) {
        request_.view = QUORATE_TRY(
            service::ViewOf(*request_.repository, *std::exchange(snapshot_, std::nullopt)));
      }
      Result<T> result = handler(request_);
      request_.view.reset();  // A slow client must not hold a snapshot.
      return result;
    });
  });
}

Awaitable<Status> Dispatcher::RunBlocking(const Route& route) {
  if (route.path == "/api/v1/repositories") {
    request_.context.named_transaction = exchange_.head().Find(kTransactionHeader);
  }
  if (route.body_bytes_max > 0) {
    std::optional<std::string> body =
        co_await ReadJsonBody(exchange_, route.body_bytes_max, &body_memory_);
    if (!body) {
      co_return Ok();
    }
    request_.body = *std::move(body);
  } else if (!exchange_.body().finished()) {
    Status is_empty = co_await CheckBodyAsksForNothing(exchange_);
    if (!is_empty) {
      co_return is_empty;
    }
  }
  if (route.runs == Runs::kAtCurrentReplica) {  // Waits without a thread.
    const env::StageTimer timer(exchange_.client().times(), env::Stage::kReplication);
    Result<txn::Snapshot> snapshot = co_await service::TakeSnapshot(*request_.repository);
    if (!snapshot) {
      co_return snapshot.error();
    }
    snapshot_ = *std::move(snapshot);
  }
  if (const auto* begin = std::get_if<Route::BeginJob>(&route.handler)) {
    Result<Job> job = co_await Call(route, *begin);
    if (!job) {
      co_return job.error();
    }
    co_await RunJob(request_.services, exchange_, *std::move(job));
    co_return Ok();
  }
  const Result<Json> json = co_await Call(route, std::get<Route::Command>(route.handler));
  exchange_.notes().repository = request_.name;
  if (!json) {
    co_return json.error();
  }
  co_await SendJson(exchange_, route.status, *json);
  co_return Ok();
}

}  // namespace

Awaitable<void> Dispatch(const Frontend& frontend, Exchange& exchange) {
  Dispatcher dispatcher(frontend, exchange);
  co_await dispatcher.Run();
}

}  // namespace quorate::http
