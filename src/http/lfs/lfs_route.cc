#include "http/lfs/lfs_route.h"

#include <fmt/format.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/common/no_local_replica.h"
#include "http/common/browser_site.h"
#include "http/common/error_map.h"
#include "http/common/forward.h"
#include "http/common/stale_answers.h"
#include "http/common/text_answers.h"
#include "http/lfs/lfs_caller.h"
#include "http/transport/uri.h"
#include "service/authorize.h"
#include "service/push/first_push.h"
#include "service/read_repository.h"

namespace quorate::http {
namespace {

constexpr std::string_view kLfsJsonType = "application/vnd.git-lfs+json";

// Returns null for a repository that a push would create, unless it creates it.
Awaitable<Result<service::RepositoryHandle>> FindOrCreateForLfs(const Request& request,
                                                                IfCreatable if_creatable) {
  Result<service::RepositoryHandle> found =
      co_await service::FindRepository(request.services, request.name);
  if (if_creatable != IfCreatable::kRefuse) {
    found = co_await service::FoundForPush(request.services, request.context, request.name,
                                           std::move(found));
  }
  if (found && *found == nullptr && if_creatable == IfCreatable::kCreate) {
    found = co_await service::CreateForPush(request.services, request.context, request.name);
    if (!found && found.error().code() == Code::kUnavailable) {
      // The client's other uploads may have created it on other nodes.
      Result<service::RepositoryHandle> again =
          co_await service::FindRepository(request.services, request.name);
      if (again || cluster::NoLocalReplicaOf(again.error()) != nullptr) {
        co_return again;
      }
    }
  }
  co_return found;
}

}  // namespace

Awaitable<void> SendLfsJson(Exchange& exchange, unsigned status, const Json& json) {
  ResponseHead head{.status = status, .content_type = std::string(kLfsJsonType), .headers = {}};
  head.headers.emplace_back("Cache-Control", "no-store");
  const std::string body = json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
  co_await SendWhole(exchange, std::move(head), body);
}

Awaitable<void> SendLfsMessage(Exchange& exchange, unsigned status, std::string_view message) {
  Json json;
  json["message"] = message;
  co_await SendLfsJson(exchange, status, json);
}

Awaitable<void> SendLfsError(Exchange& exchange, const Error& error) {
  HttpError mapped = HttpErrorOf(error);
  if (mapped.retry_after_seconds > 0) {
    mapped.status = 429;
    exchange.response().AddHeader("Retry-After", std::to_string(mapped.retry_after_seconds));
  }
  if (error.code() == Code::kUnauthenticated && !IsBrowserLoad(exchange.head())) {
    exchange.response().AddHeader("LFS-Authenticate", "Basic realm=\"Quorate\"");
    exchange.response().AddHeader("WWW-Authenticate", "Basic realm=\"Quorate\"");
  }
  if (error.code() == Code::kCancelled) {
    exchange.response().CloseAfterwards();
  }
  co_await SendLfsMessage(exchange, mapped.status, error.message());
}

Awaitable<std::optional<std::string>> ReadLfsJson(Exchange& exchange, std::size_t bytes_max,
                                                  BodyMemory* memory) {
  // As in ReadJsonBody(): a foreign web page cannot send these types.
  const std::string type(MediaType(exchange.head().Find("content-type")));
  if (type != kLfsJsonType && type != "application/json") {
    const std::string message = fmt::format("Content-Type must be {}", kLfsJsonType);
    co_await SendLfsMessage(exchange, 415, message);
    co_return std::nullopt;
  }
  Result<std::string> body = co_await ReadWholeBody(exchange, bytes_max, memory);
  if (body) {
    co_return *std::move(body);
  }
  if (body.error().code() == Code::kResourceExhausted) {
    co_await SendLfsMessage(exchange, 413, body.error().message());
  } else {
    co_await SendLfsError(exchange, body.error());
  }
  co_return std::nullopt;
}

Awaitable<bool> FindLfsReplica(Request& request, Exchange& exchange, IfCreatable if_creatable) {
  Result<service::RepositoryHandle> found = co_await FindOrCreateForLfs(request, if_creatable);
  if (found && *found != nullptr && (*found)->name() != request.name) {
    request.former_name = std::exchange(request.name, (*found)->name());
    if (Status allowed = service::Authorize(request.node().access(), request.context,
                                            request.lfs.action, request.name);
        !allowed) {
      found = std::move(allowed).error();
    }
  }
  if (found) {
    request.repository = *std::move(found);
    AllowStaleAnswer(request, exchange, request.repository);
    co_return true;
  }
  Status answered = found.error();
  if (cluster::NoLocalReplicaOf(found.error()) != nullptr) {
    std::vector<Header> headers = ForwardedLfsClient(request);
    answered = co_await ForwardWith(std::move(headers), request.frontend, exchange, request.context,
                                    found.error(), SendLfsError);
  }
  if (!answered) {
    if (cluster::NoLocalReplicaOf(answered.error()) !=
        nullptr) {  // Another node has passed the request on.
      exchange.response().AddHeader(kMovedHeader, "1");
    }
    co_await SendLfsError(exchange, answered.error());
  }
  co_return false;
}

}  // namespace quorate::http
