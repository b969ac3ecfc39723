#include "http/lfs/lfs_route.h"

#include <fmt/format.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "env/device_error.h"
#include "http/common/browser_site.h"
#include "http/common/error_map.h"
#include "http/common/text_answers.h"
#include "http/transport/uri.h"

namespace quorate::http {
namespace {

constexpr std::string_view kLfsJsonType = "application/vnd.git-lfs+json";

}  // namespace

Awaitable<void> SendLfsJson(Exchange& exchange, unsigned status, const Json& json) {
  ResponseHead head{.status = status, .content_type = std::string(kLfsJsonType), .headers = {}};
  head.headers.emplace_back("Cache-Control", "no-store");
  const std::string body = JsonText(json);
  co_await SendWhole(exchange, std::move(head), body);
}

Awaitable<void> SendLfsMessage(Exchange& exchange, unsigned status, std::string_view message) {
  Json json;
  json["message"] = message;
  co_await SendLfsJson(exchange, status, json);
}

Error ErrorForLfsClient(const Error& error) {
  return env::IsShortage(error)
             ? Error(Code::kUnavailable, "a node is short of file descriptors or memory; try again")
             : error;
}

Awaitable<void> SendLfsError(Exchange& exchange, const Error& failure) {
  const Error error = ErrorForLfsClient(failure);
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

}  // namespace quorate::http
