#include "http/transport/response_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/status.hpp>
#include <ctime>

#include "http/transport/request_body.h"

namespace quorate::http {
namespace {

constexpr std::size_t kSendBytesMax = 1 << 20;

// The headers of `git http-backend`, also for errors. Without them a cache could keep a 404 for a
// repository that is created a moment later.
constexpr std::string_view kNeverCached =
    "Expires: Fri, 01 Jan 1980 00:00:00 GMT\r\n"
    "Pragma: no-cache\r\n"
    "Cache-Control: no-cache, max-age=0, must-revalidate\r\n";

std::string HttpDate(std::chrono::microseconds wall) {
  const std::time_t seconds = std::chrono::duration_cast<std::chrono::seconds>(wall).count();
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 40> text{};
  const std::size_t size =
      std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &parts);
  return {text.data(), size};
}

std::string ServerTimingLine(const env::StageTimes& times) {
  using Milliseconds = std::chrono::duration<double, std::milli>;
  std::string line = "Server-Timing: ";
  for (std::size_t i = 0; i < env::kStageNames.size(); ++i) {
    line += fmt::format("{};dur={:.1f}, ", env::kStageNames.at(i),
                        Milliseconds(times.of(static_cast<env::Stage>(i))).count());
  }
  return line + fmt::format("total;dur={:.1f}\r\n", Milliseconds(times.elapsed()).count());
}

}  // namespace

std::string_view ReasonPhrase(unsigned status) {
  const auto reason = beast::http::obsolete_reason(static_cast<beast::http::status>(status));
  return {reason.data(), reason.size()};
}

ResponseHead PlainTextHead(unsigned status) {
  return {.status = status, .content_type = "text/plain; charset=utf-8", .headers = {}};
}

ResponseWriter::ResponseWriter(net::Stream& stream, ResponseForm form, RequestBody* body,
                               net::Client& client, const TransportOptions& options,
                               const TransportDeps& deps)
    : stream_(stream),
      form_(form),
      body_(body),
      client_(client),
      options_(options),
      deps_(deps),
      pace_(options.pace_bytes_per_second_min, options.pace_grace) {
}

std::string ResponseWriter::RenderHead(const ResponseHead& head) const {
  std::string text = fmt::format("HTTP/1.1 {} {}\r\nServer: quorate\r\nDate: {}\r\n", head.status,
                                 ReasonPhrase(head.status), HttpDate(deps_.clock.WallUnix()));
  if (!std::ranges::contains(head.headers, "Cache-Control", &Header::first)) {
    text += kNeverCached;
  }
  if (!head.content_type.empty()) {
    text += fmt::format("Content-Type: {}\r\n", head.content_type);
  }
  for (const auto& header : head.headers) {
    text += fmt::format("{}: {}\r\n", header.first, header.second);
  }
  for (const auto& header : headers_) {
    text += fmt::format("{}: {}\r\n", header.first, header.second);
  }
  if (shows_times_ && !std::ranges::contains(head.headers, "Server-Timing", &Header::first)) {
    text += ServerTimingLine(client_.times());
  }
  if (!form_.keep_alive) {
    text += "Connection: close\r\n";
  } else if (form_.http_1_0) {
    text += "Connection: keep-alive\r\n";
  }
  return text;
}

Awaitable<Status> ResponseWriter::WriteAll(net::Stream::Pieces pieces) {
  const std::size_t size = pieces[0].size() + pieces[1].size() + pieces[2].size();
  if (size == 0) {
    co_return Ok();
  }
  if (broken_) {  // Another write might never end.
    co_return *broken_;
  }
  error_code failed;
  stream_.expires_after(options_.write_timeout);
  const std::chrono::nanoseconds before = deps_.clock.Monotonic();
  const net::Client::Wait wait(client_, net::Client::Side::kReads, before + pace_.Allowance(size));
  const std::size_t sent = co_await stream_.Write(pieces, failed);
  pace_.Count(sent, deps_.clock.Monotonic() - before);
  bytes_ += sent;
  deps_.bytes_out.Add(static_cast<double>(sent));
  if (failed) {
    form_.keep_alive = false;
    broken_ = Error(Code::kCancelled, net::Stream::IsTimeout(failed)
                                          ? "the client reads its answer too slowly"
                                          : "the client went away");
    co_return *broken_;
  }
  co_return Ok();
}

void ResponseWriter::AddHeader(std::string_view name, std::string value) {
  QUORATE_CHECK(!started());
  headers_.emplace_back(name, std::move(value));
}

Awaitable<Status> ResponseWriter::SendInterim(std::string_view name, std::string value) {
  QUORATE_CHECK(!started());
  const std::string text = fmt::format("HTTP/1.1 100 Continue\r\n{}: {}\r\n\r\n", name, value);
  co_return co_await WriteAll({text});
}

Awaitable<Status> ResponseWriter::Send(ResponseHead head, std::string_view body) {
  QUORATE_CHECK(!started());
  if (body_ != nullptr && head.status / 100 == 2) {
    const Status whole = co_await body_->ReadRest(options_.drain_bytes_max);
    if (!whole) {
      CloseAfterwards();
      const ResponseHead refusal =
          PlainTextHead(whole.error().code() == Code::kResourceExhausted ? 413 : 400);
      const std::string message = whole.error().message() + "\n";
      co_return co_await SendWhole(refusal, message);
    }
  }
  co_return co_await SendWhole(head, body);
}

void ResponseWriter::CloseIfEndUnknown() {
  if (body_ != nullptr && body_->end_unknown()) {
    CloseAfterwards();
  }
}

Awaitable<Status> ResponseWriter::SendWhole(const ResponseHead& head, std::string_view body) {
  status_ = head.status;
  CloseIfEndUnknown();
  std::string text = RenderHead(head);
  text += fmt::format("Content-Length: {}\r\n\r\n", body.size());
  std::string_view rest = form_.head ? std::string_view() : body;
  bool first = true;
  // Sent in pieces, so that the write timeout applies to each piece and not to the whole answer.
  while (first || !rest.empty()) {
    const std::string_view piece = rest.substr(0, kSendBytesMax);
    const std::string_view before = first ? std::string_view(text) : std::string_view();
    const Status sent = co_await WriteAll({before, piece});
    if (!sent) {
      co_return sent;
    }
    rest.remove_prefix(piece.size());
    first = false;
  }
  finished_ = true;
  co_return Ok();
}

void ResponseWriter::Start(const ResponseHead& head, std::optional<std::uint64_t> length) {
  QUORATE_CHECK(!started());
  status_ = head.status;
  CloseIfEndUnknown();
  chunked_ = !form_.http_1_0;
  if (!chunked_) {
    form_.keep_alive = false;
  }
  pending_head_ = RenderHead(head);
  if (chunked_) {
    pending_head_ += "Transfer-Encoding: chunked\r\n";
  } else if (length) {
    pending_head_ += fmt::format("Content-Length: {}\r\n", *length);
  }
  pending_head_ += "\r\n";
}

void ResponseWriter::StartSized(const ResponseHead& head, std::uint64_t length) {
  QUORATE_CHECK(!started());
  status_ = head.status;
  CloseIfEndUnknown();
  pending_head_ = RenderHead(head);
  // A cache would take the length of a 304 for that of its copy.
  pending_head_ += head.status == 304 ? "\r\n" : fmt::format("Content-Length: {}\r\n\r\n", length);
}

Awaitable<Status> ResponseWriter::Write(std::string_view piece) {
  QUORATE_CHECK(started());
  QUORATE_CHECK(!finished_);
  if (piece.empty() || form_.head) {
    co_return Ok();
  }
  std::string before = std::exchange(pending_head_, {});
  if (chunked_) {
    before += fmt::format("{:x}\r\n", piece.size());
  }
  const std::string_view after = chunked_ ? "\r\n" : "";
  Status sent = co_await WriteAll({before, piece, after});
  co_return sent;
}

Awaitable<Status> ResponseWriter::Finish() {
  QUORATE_CHECK(started());
  QUORATE_CHECK(!finished_);
  std::string text = std::exchange(pending_head_, {});
  if (chunked_ && !form_.head) {
    text += "0\r\n\r\n";
  }
  Status sent = co_await WriteAll({text});
  finished_ = sent.has_value();
  co_return sent;
}

}  // namespace quorate::http
