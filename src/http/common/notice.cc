#include "http/common/notice.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "http/common/error_map.h"
#include "http/common/text_answers.h"
#include "query/browse/safe_html.h"

namespace quorate::http {
namespace {

Awaitable<void> SendNotice(Exchange& exchange, unsigned status, std::string_view title,
                           const std::string& html) {
  ResponseHead head{.status = status, .content_type = "text/html; charset=utf-8", .headers = {}};
  head.headers.emplace_back("Cache-Control", "no-store");
  head.headers.emplace_back("Content-Security-Policy",
                            "default-src 'none'; style-src 'self'; frame-ancestors 'none'");
  head.headers.emplace_back("Referrer-Policy", "same-origin");
  if (status == 401) {
    head.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"Quorate\"");
  }
  const std::string body = fmt::format(R"(<!doctype html>
<html lang="en"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>{0} - Quorate</title><link rel="stylesheet" href="{1}-/page.css">
<main><h1>{0}</h1><p>{2}</p><p><a href="{1}">Open Quorate to sign in</a></p></main></html>
)",
                                       title, RelativeRoot(exchange.head()), html);
  co_await SendWhole(exchange, std::move(head), body);
}

}  // namespace

std::string RelativeRoot(const RequestHead& head) {
  const std::string_view path = head.target().substr(0, head.target().find('?'));
  std::string root = "./";
  for (auto depth = std::ranges::count(path, '/'); depth > 1; --depth) {
    root += "../";
  }
  return root;
}

Awaitable<void> SendSignInFailure(Exchange& exchange, const Error& error) {
  const std::string html = query::EscapeHtml(error.message());
  co_await SendNotice(exchange, HttpErrorOf(error).status, "The sign-in failed", html);
}

Awaitable<void> SendSignInNeeded(Exchange& exchange) {
  const std::string html = fmt::format(
      R"(If you are signed in and came from elsewhere, <a id="continue" href="{}{}">continue to the file</a>.)",
      RelativeRoot(exchange.head()), query::EscapeHtml(exchange.head().target().substr(1)));
  co_await SendNotice(exchange, 401, "This link needs a sign-in", html);
}

}  // namespace quorate::http
