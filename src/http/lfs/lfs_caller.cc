#include "http/lfs/lfs_caller.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "http/common/forward.h"
#include "http/common/identity.h"
#include "http/common/server_url.h"
#include "http/common/stale_answers.h"
#include "http/lfs/lfs_route.h"
#include "http/transport/uri.h"
#include "service/authorize.h"
#include "service/lfs/credential.h"

namespace quorate::http {
namespace {

constexpr std::string_view kLfsLinkHeader = "Quorate-Lfs-Credential";
constexpr std::string_view kLfsUrlHeader = "Quorate-Forwarded-Lfs-Url";
constexpr std::string_view kLfsRecordHeader = "Quorate-Forwarded-Lfs-Record";
constexpr std::string_view kLfsOperationHeader = "Quorate-Forwarded-Lfs-Operation";

std::string LfsServerUrl(const Frontend& frontend, const Exchange& exchange) {
  const HttpOptions& options = frontend.options;
  if (!options.url.empty()) {
    return options.url;
  }
  if (!exchange.peer().is_ssh && !exchange.head().Find("host").empty()) {
    return RequestedUrl(options, exchange.head());
  }
  const std::string& host = options.public_host.empty() ? options.host : options.public_host;
  return (options.certificate.empty() ? "http://" : "https://") + JoinHostPort(host, frontend.port);
}

std::string LfsUrlOf(const Frontend& frontend, const Exchange& exchange) {
  constexpr std::string_view kFolder = "/info/lfs/";
  const std::string_view target = exchange.head().target();
  const std::string_view path = target.substr(0, target.find('?'));
  return LfsServerUrl(frontend, exchange)
      .append(path.substr(0, path.rfind(kFolder) + kFolder.size() - 1));
}

Awaitable<Status> IdentifyByLfsCredential(Request& request, std::string credential,
                                          bool may_be_stale) {
  Result<service::PermittedCaller> permitted =
      co_await service::AuthenticateLfs(request.services, std::move(credential), may_be_stale);
  if (!permitted) {
    co_return std::move(permitted).error();
  }
  if (permitted->permit.repository != request.lfs.repository) {
    co_return Error(Code::kUnauthenticated, "the credential is for another repository");
  }
  request.context.caller = std::move(permitted->caller);
  request.context.actor = request.context.caller.ToString();
  request.lfs.record = std::move(permitted->permit.record);
  request.lfs.operation = std::move(permitted->permit.operation);
  co_return Ok();
}

// Without a credential in the link, git-lfs sends each of its first files twice: without its password, and with it. A
// client that sends `Bearer` adds that header to each request itself, and proxies refuse two of them.
bool NeedsCredentialInLinks(const Exchange& exchange) {
  constexpr std::string_view kBasic = "Basic";
  return exchange.peer().is_ssh ||
         EqualsIgnoringCase(exchange.head().Find("authorization").substr(0, kBasic.size()), kBasic);
}

}  // namespace

Awaitable<Status> IdentifyLfsCaller(Request& request, Exchange& exchange) {
  const RequestHead& head = exchange.head();
  const bool forwarded = !head.Find(kForwardedHeader).empty();
  request.lfs.url = LfsUrlOf(request.frontend, exchange);
  const std::string_view authorization = head.Find("authorization");
  std::string token = authorization.empty() ? std::string(head.Find(kLfsLinkHeader))
                                            : TokenIn(authorization).value_or("");
  if (!forwarded && service::IsLfsCredential(token)) {
    co_return co_await IdentifyByLfsCredential(request, std::move(token),
                                               MayBeStale(head, request.lfs.action));
  }
  Result<service::RequestContext> context =
      co_await Identify(request.frontend, exchange, request.lfs.action, request.name);
  if (!context) {
    co_return std::move(context).error();
  }
  request.context = *std::move(context);
  if (forwarded) {  // Identify() has redeemed the ticket, so these headers are those of a node.
    request.lfs.url = head.Find(kLfsUrlHeader);
    request.lfs.record = head.Find(kLfsRecordHeader);
    request.lfs.operation = head.Find(kLfsOperationHeader);
  } else if (NeedsCredentialInLinks(exchange)) {
    request.lfs.record = request.context.caller.record;
  }
  co_return Ok();
}

std::vector<Header> ForwardedLfsClient(const Request& request) {
  return {{std::string(kLfsUrlHeader), request.lfs.url},
          {std::string(kLfsRecordHeader), request.lfs.record},
          {std::string(kLfsOperationHeader), request.lfs.operation}};
}

std::string ServerUrlOf(const Request& request, const Exchange& exchange) {
  const RequestHead& head = exchange.head();
  return head.Find(kForwardedHeader).empty() || head.Find(kServerUrlHeader).empty()
             ? LfsServerUrl(request.frontend, exchange)
             : std::string(head.Find(kServerUrlHeader));
}

Status AuthorizeLfs(const Request& request, std::string_view operation) {
  if (!request.lfs.operation.empty() && request.lfs.operation != operation) {
    return Error(Code::kPermissionDenied,
                 fmt::format("the credential is only for {}s", request.lfs.operation));
  }
  if (operation == "upload" && request.stale_age) {
    return Error(Code::kUnavailable, "this node has no majority, and only serves reads");
  }
  return service::Authorize(request.node().access(), request.context,
                            operation == "upload" ? service::Action::kPush : service::Action::kRead,
                            request.name);
}

// git-lfs may have its password in `http.extraHeader`, which it adds to the headers of a link.
LfsLinkForm ChooseLfsLinkForm(const Request& request, const Exchange& exchange) {
  return request.lfs.operation.empty() && exchange.head().Find("user-agent").starts_with("git-lfs/")
             ? LfsLinkForm::kOwnHeader
             : LfsLinkForm::kAuthorization;
}

Awaitable<Result<Json>> LfsLinkCredential(const Request& request, std::string operation,
                                          LfsLinkForm form) {
  Json members = Json::object();
  if (request.lfs.record.empty()) {
    co_return members;
  }
  const service::LfsPermit permit{
      .repository = request.lfs.repository,
      .operation = std::move(operation),
      .record = request.lfs.record,
      .expires_unix = service::LfsExpiryFor(request.services, request.context.caller)};
  const std::int64_t now = request.services.deps.clock.WallUnix() / std::chrono::seconds(1);
  const Result<std::string> credential = co_await service::SignLfsPermit(request.services, permit);
  if (!credential) {
    co_return credential.error();
  }
  if (form == LfsLinkForm::kOwnHeader) {
    members["header"][std::string(kLfsLinkHeader)] = *credential;
  } else {
    members["header"]["Authorization"] = "Bearer " + *credential;
  }
  members["expires_in"] = std::max<std::int64_t>(permit.expires_unix - now, 1);  // 0 means never.
  co_return members;
}

Awaitable<void> ServeLfsAuthenticate(Request& request, Exchange& exchange) {
  const std::string operation = FindQueryValue(request.query, "operation").value_or("download");
  if (operation != "download" && operation != "upload") {
    co_return co_await SendLfsMessage(exchange, 400, "the operation must be download or upload");
  }
  if (const Status allowed = AuthorizeLfs(request, operation); !allowed) {
    co_return co_await SendLfsError(exchange, allowed.error());
  }
  Result<Json> link = co_await LfsLinkCredential(request, operation, LfsLinkForm::kAuthorization);
  if (!link) {
    co_return co_await SendLfsError(exchange, link.error());
  }
  (*link)["href"] = request.lfs.url;
  co_await SendLfsJson(exchange, 200, *link);
}

}  // namespace quorate::http
