#include "http/git/git_channel.h"

#include <fmt/format.h>

#include <utility>

#include "http/common/text_answers.h"
#include "http/transport/uri.h"

namespace quorate::http {

std::string GitChannel::ContentType(std::string_view direction) const {
  return fmt::format("application/x-{}-{}", service_, direction);
}

Awaitable<bool> GitChannel::Accept() {
  const std::string wanted = ContentType("request");
  if (MediaType(exchange_.head().Find("content-type")) != wanted) {
    const std::string text = "Content-Type must be " + wanted;
    co_await SendText(exchange_, 415, text);
    co_return false;
  }
  const std::string coding = MediaType(exchange_.head().Find("content-encoding"));
  if (coding == "gzip" || coding == "x-gzip") {
    exchange_.body().DecodeGzip();
  } else if (!coding.empty() && coding != "identity") {
    co_await SendText(exchange_, 415, "unknown Content-Encoding; gzip is known");
    co_return false;
  }
  co_return true;
}

Awaitable<void> SendGitError(Exchange& exchange, const Error& error) {
  return service::IsRequestFault(error) ? SendBodyError(exchange, error)
                                        : SendError(exchange, error);
}

Awaitable<Result<std::string_view>> GitChannel::Read() {
  if (!unread_.empty() || ended_) {
    co_return std::exchange(unread_, {});
  }
  Result<std::string_view> piece = co_await exchange_.body().Read();
  if (!piece) {
    co_return service::RequestFault(std::move(piece).error());
  }
  ended_ = piece->empty();
  co_return piece;
}

Awaitable<Status> GitChannel::Write(std::string_view piece) {
  if (!started()) {
    exchange_.response().Start(GitHead(ContentType("result")));
  }
  return exchange_.response().Write(notice_.Pass(piece, /*is_last=*/false));
}

Awaitable<Status> GitChannel::Finish(std::string_view piece) {
  piece = notice_.Pass(piece, /*is_last=*/true);
  ResponseWriter& response = exchange_.response();
  if (!started()) {
    ResponseHead head = GitHead(ContentType("result"));
    co_return co_await response.Send(std::move(head), piece);
  }
  if (!piece.empty()) {
    Status sent = co_await response.Write(piece);
    if (!sent) {
      co_return sent;
    }
  }
  co_return co_await response.Finish();
}

}  // namespace quorate::http
