#include "http/common/relay.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/beast/core/tcp_stream.hpp>
#include <limits>
#include <utility>

#include "base/host_port.h"
#include "base/percent.h"
#include "http/common/forward.h"
#include "http/common/request_id.h"
#include "http/transport/uri.h"
#include "net/side_tasks.h"
#include "peer/resolver.h"
#include "service/channel.h"

namespace quorate::http {
namespace {

namespace beast_http = beast::http;

constexpr std::size_t kPieceBytes = 256 << 10;
constexpr std::size_t kKeptBytesMax = 256 << 10;
constexpr std::uint64_t kUnacceptedBytesMax = 1 << 20;
constexpr unsigned kInterimStatus = 100;
constexpr unsigned kNotModifiedStatus = 304;  // Has neither a body nor a length.
constexpr std::uint32_t kHeadBytesMax = 64 << 10;
constexpr std::uint64_t kWholeBytesMax = 64 << 10;  // Longer answers are streamed.

// What a server of this kind understands, and what traces a request. The others concern the client's
// connection, or nobody.
constexpr auto kRequestHeaders = std::to_array<std::string_view>(
    {"Host", "User-Agent", "Accept", "Accept-Encoding", "Accept-Language", "Content-Type",
     "Content-Encoding", "Git-Protocol", "Quorate-Transaction", "Traceparent", "Tracestate",
     "Range", "If-None-Match", "If-Range", "If-Match"});

// ResponseWriter writes the standard ones itself.
bool IsOfOneHop(std::string_view name) {
  constexpr std::array<std::string_view, 8> kNames = {
      "connection", "keep-alive", "transfer-encoding", "content-length",
      "date",       "server",     kUnderstoodHeader,   kRequestIdHeader};
  return std::ranges::any_of(
      kNames, [name](std::string_view one) { return EqualsIgnoringCase(one, name); });
}

Error NoAnswer(std::string_view why) {
  return {Code::kUnavailable, fmt::format("the other node did not answer: {}", why)};
}

}  // namespace

Awaitable<Status> Relay::Connect(std::string address, std::string fingerprint,
                                 std::chrono::milliseconds timeout) {
  const Result<HostPort> target = ParseHostPort(address);
  if (!target) {
    co_return Error(Code::kUnavailable, target.error().message());
  }
  const auto end = std::chrono::steady_clock::now() + timeout;
  const std::function<bool()> expired = [end] { return std::chrono::steady_clock::now() >= end; };
  const Result<peer::Endpoints> endpoints =
      co_await peer::Resolver::OfProcess().Resolve(*target, expired);
  if (!endpoints) {
    co_return endpoints.error();
  }
  error_code failed;
  beast::tcp_stream connecting(server_.get_executor());
  connecting.expires_after(timeout);
  co_await connecting.async_connect(*endpoints, asio::redirect_error(asio::use_awaitable, failed));
  if (failed) {
    co_return Error(Code::kUnavailable, "connect to " + address + ": " + failed.message());
  }
  error_code ignored;  // The connection works without it, too.
  connecting.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
  server_ = net::Stream(net::Stream::Socket(connecting.release_socket()));
  if (!fingerprint.empty()) {
    server_.expires_after(timeout);
    Status secure = co_await server_.Secure(fingerprint);
    if (!secure) {
      co_return secure;
    }
  }
  server_.expires_never();
  co_return Ok();
}

std::string Relay::RenderHead(const std::vector<Header>& added) const {
  const RequestHead& request = exchange_.head();
  std::string text = fmt::format("{} {} HTTP/1.1\r\n", request.sent_method(), request.target());
  for (const std::string_view name : kRequestHeaders) {
    const std::string_view value = request.Find(name);
    if (!value.empty() || name == "Host") {  // HTTP/1.1 needs one, even if it is empty.
      text += fmt::format("{}: {}\r\n", name, value);
    }
  }
  text += fmt::format("{}: {}\r\n", kRequestIdHeader, exchange_.notes().request_id);
  if (chunked_) {
    text += "Transfer-Encoding: chunked\r\n";
  } else if (const std::string_view length = request.Find("content-length"); !length.empty()) {
    text += fmt::format("Content-Length: {}\r\n", length);
  }
  for (const Header& header : added) {
    text += fmt::format("{}: {}\r\n", header.first, header.second);
  }
  text += "\r\n";
  return text;
}

Awaitable<Status> Relay::Run(std::vector<Header> added) {
  exchange_.body().Rewind();
  exchange_.body().Keep(awaits_acceptance_ ? std::numeric_limits<std::size_t>::max()
                                           : kKeptBytesMax);
  chunked_ = !exchange_.head().Find("transfer-encoding").empty();
  const std::string head = RenderHead(added);
  error_code failed;
  co_await server_.Write({head}, failed);
  if (failed) {
    co_return NoAnswer(failed.message());
  }
  net::SideTasks body(co_await asio::this_coro::executor);
  body.Start([this] { return SendBody(); });
  Status passed = co_await ReadAnswerHeads();
  if (passed) {
    passed = co_await PassAnswer();
  }
  StopBody();
  co_await body.Join();
  if (gone_) {
    co_return service::ClientGone();
  }
  if (!passed && body_failed_) {
    co_return *body_failed_;
  }
  const bool may_have_all = body_ended_ || exchange_.body().is_kept_whole();
  if (!passed && passed.error().code() == Code::kUnavailable && may_have_all && !moved_) {
    co_return Error(Code::kOutcomeUnknown, passed.error().message());
  }
  co_return passed;
}

// Runs beside the answer, which may begin before the body has ended.
Awaitable<void> Relay::SendBody() {
  bool sent = true;
  while (!body_ended_ && !answered_) {
    const Result<std::string_view> piece = co_await exchange_.body().Read();
    if (!piece) {
      if (!answered_ || awaits_acceptance_) {
        body_failed_ = piece.error();
        server_.close();  // The server sees an incomplete request, and does nothing.
      }
      co_return;
    }
    body_ended_ = piece->empty();
    co_await WaitForWindow();
    if (sent) {
      sent = co_await SendPiece(*piece);
    }
    // The server needs no more, or is lost. Its answer says which. A short body is read to its end,
    // so that it can be sent to another server.
    if (!sent && !exchange_.body().is_kept()) {
      co_return;
    }
  }
  body_sent_ = sent && body_ended_;
  if (!answered_) {
    watch_ = exchange_.WatchGone([this] {
      gone_ = true;
      server_.close();
    });
  }
}

Awaitable<void> Relay::WaitForWindow() {
  while (awaits_acceptance_ && !answered_ && exchange_.body().bytes() > kUnacceptedBytesMax) {
    co_await window_opened_.Wait();
  }
}

void Relay::NoteAccepted() {
  awaits_acceptance_ = false;
  exchange_.body().Keep(kKeptBytesMax);
  window_opened_.Notify();
}

std::optional<net::Stream> Relay::TakeConnection() {
  if (!answer_ended_ || !server_.socket().is_open()) {
    return std::nullopt;
  }
  return std::move(server_);
}

// An empty piece ends the body.
Awaitable<bool> Relay::SendPiece(std::string_view piece) {
  if (piece.empty() && !chunked_) {
    co_return true;
  }
  const std::string before = chunked_ ? fmt::format("{:x}\r\n", piece.size()) : "";
  const std::string_view after = chunked_ ? "\r\n" : "";
  error_code failed;
  co_await server_.Write({before, piece, after}, failed);
  co_return !failed;
}

// The answer has ended. The client may still send, or be waited for.
void Relay::StopBody() {
  if (std::exchange(answered_, true)) {
    return;
  }
  watch_.reset();
  window_opened_.Notify();
  if (!body_sent_ || !answer_ended_ || !keeps_alive_ || buffer_.size() != lent_) {
    server_.close();
  }
  // The next attempt needs the rest of a body that was not accepted.
  if (!body_ended_ && !body_failed_ && !awaits_acceptance_) {
    exchange_.StopReading();
  }
}

Awaitable<Status> Relay::ReadAnswerHeads() {
  do {
    Status read = co_await ReadAnswerHead();
    if (!read) {
      co_return read;
    }
    NoteAccepted();
  } while (head_.status == kInterimStatus);
  co_return Ok();
}

Awaitable<Status> Relay::ReadAnswerHead() {
  beast_http::response_parser<beast_http::empty_body> parser;
  parser.header_limit(kHeadBytesMax);
  parser.body_limit(boost::none);
  error_code failed;
  co_await ReadMessageHead<false>(server_, buffer_, parser, failed);
  if (failed) {
    co_return NoAnswer(failed.message());
  }
  head_.status = parser.get().result_int();
  if (head_.status == kInterimStatus) {
    const boost::string_view name(kAcceptedHeader.data(), kAcceptedHeader.size());
    leader_ = NodeId{ParseNumber(FromBeast(parser.get()[name])).value_or(0)};
    co_return Ok();
  }
  if (head_.status == kNotModifiedStatus) {
    length_ = 0;
  } else if (parser.content_length()) {
    length_ = *parser.content_length();
  }
  if (!length_ && !parser.chunked()) {
    co_return NoAnswer("its answer has no length");
  }
  framing_ = length_ ? BodyFraming::OfLength(*length_) : BodyFraming::Chunked();
  keeps_alive_ = parser.keep_alive();
  const auto has = [&parser](std::string_view name) {
    return parser.get().count(boost::string_view(name.data(), name.size())) > 0;
  };
  moved_ = has(kMovedHeader) || (!required_.empty() && !has(required_));
  if (moved_) {
    const std::string reason = PercentDecodeLeniently(
        FromBeast(parser.get()[boost::string_view(kMovedHeader.data(), kMovedHeader.size())]));
    co_return reason.size() > 1
        ? Error(Code::kUnavailable, reason)
        : NoAnswer(required_.empty() ? "its replica has moved" : "it does not take such a request");
  }
  for (const auto& field : parser.get()) {
    const std::string_view name = FromBeast(field.name_string());
    if (!IsOfOneHop(name)) {
      head_.headers.emplace_back(name, FromBeast(field.value()));
    }
  }
  co_return Ok();
}

// Returns the next bytes, valid until the next call, and none at the end.
Awaitable<Result<std::string_view>> Relay::ReadAnswer() {
  buffer_.consume(std::exchange(lent_, 0));
  for (;;) {
    const std::string_view held(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    std::string_view left = held;
    Result<std::string_view> piece = framing_->Next(left);
    if (!piece || !piece->empty()) {
      lent_ = held.size() - left.size();
      co_return piece;
    }
    buffer_.consume(held.size() - left.size());
    if (framing_->finished()) {
      co_return piece;
    }
    error_code failed;
    const std::size_t size = co_await server_.ReadSome(buffer_.prepare(kPieceBytes), failed);
    if (failed) {
      co_return NoAnswer(failed.message());
    }
    buffer_.commit(size);
  }
}

void Relay::StartAnswer() {
  if (length_) {
    exchange_.response().StartSized(head_, *length_);
  } else {
    exchange_.response().Start(head_);
  }
}

Awaitable<Status> Relay::PassAnswer() {
  if (exchange_.head().sent_method() == "HEAD" || head_.status == kNotModifiedStatus) {
    answer_ended_ = true;
    StartAnswer();
    co_return co_await exchange_.response().Finish();
  }
  if (length_ && *length_ <= kWholeBytesMax) {
    co_return co_await PassWhole();
  }
  co_return co_await PassStream();
}

Awaitable<Status> Relay::PassWhole() {
  std::string body;
  while (body.size() < *length_) {
    const Result<std::string_view> piece = co_await ReadAnswer();
    if (!piece) {
      co_return piece.error();
    }
    body += *piece;
  }
  answer_ended_ = true;
  StopBody();  // Send() must not read what SendBody() reads.
  co_return co_await exchange_.response().Send(std::move(head_), body);
}

Awaitable<Status> Relay::PassStream() {
  ResponseWriter& response = exchange_.response();
  StartAnswer();
  for (;;) {
    const Result<std::string_view> piece = co_await ReadAnswer();
    if (!piece) {
      co_return Error(Code::kCancelled, piece.error().message());
    }
    if (piece->empty()) {
      answer_ended_ = true;
      co_return co_await response.Finish();
    }
    Status sent = co_await response.Write(*piece);
    if (!sent) {
      co_return sent;
    }
  }
}

}  // namespace quorate::http
