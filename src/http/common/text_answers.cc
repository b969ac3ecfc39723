#include "http/common/text_answers.h"

#include <utility>

#include "http/common/browser_site.h"
#include "http/common/error_map.h"
#include "http/common/notice.h"

namespace quorate::http {

Awaitable<void> SendWhole(Exchange& exchange, ResponseHead head, std::string_view body) {
  const Status sent = co_await exchange.response().Send(std::move(head), body);
  static_cast<void>(sent);  // A client that left needs no answer.
}

Awaitable<void> SendText(Exchange& exchange, unsigned status, std::string_view text) {
  ResponseHead head = PlainTextHead(status);
  if (status == 503 || status == 429) {
    head.headers.emplace_back("Retry-After", "1");
  }
  std::string body(text);
  body += '\n';
  co_await SendWhole(exchange, std::move(head), body);
}

Awaitable<void> SendError(Exchange& exchange, const Error& error) {
  if (error.code() == Code::kUnauthenticated && IsBrowserLoad(exchange.head())) {
    co_return co_await SendSignInNeeded(exchange);
  }
  const HttpError mapped = HttpErrorOf(error);
  ResponseHead head = PlainTextHead(mapped.status);
  if (mapped.retry_after_seconds > 0) {
    head.headers.emplace_back("Retry-After", std::to_string(mapped.retry_after_seconds));
  }
  if (error.code() == Code::kUnauthenticated) {
    head.headers.emplace_back("WWW-Authenticate", "Basic realm=\"Quorate\"");
  }
  const std::string body = error.message() + "\n";
  co_await SendWhole(exchange, std::move(head), body);
}

Awaitable<void> SendBodyError(Exchange& exchange, const Error& error) {
  if (error.code() == Code::kCancelled) {
    exchange.response().CloseAfterwards();
  }
  if (error.code() == Code::kResourceExhausted) {
    co_await SendText(exchange, 413, error.message());
  } else {
    co_await SendError(exchange, error);
  }
}

Awaitable<void> SendMethodNotAllowed(Exchange& exchange, std::string_view allowed) {
  ResponseHead head = PlainTextHead(405);
  std::string methods(allowed);
  if (allowed.starts_with("GET")) {
    methods += ", HEAD";
  }
  head.headers.emplace_back("Allow", std::move(methods));
  co_await SendWhole(exchange, std::move(head), "method not allowed\n");
}

ResponseHead GitHead(std::string content_type) {
  return {.status = 200, .content_type = std::move(content_type), .headers = {}};
}

}  // namespace quorate::http
