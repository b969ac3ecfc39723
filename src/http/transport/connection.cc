#include "http/transport/connection.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <boost/beast/http/error.hpp>
#include <exception>
#include <utility>

#include "base/bytes.h"
#include "http/transport/proxy_header.h"
#include "http/transport/uri.h"

namespace quorate::http {
namespace {

namespace beast_http = beast::http;

constexpr std::size_t kIdleBufferBytes = 4 << 10;
constexpr int kEmptyLinesMax = 8;  // Before a request.
constexpr std::size_t kLingerBytesMax = 1 << 20;
constexpr std::chrono::milliseconds kLingerTimeout{2000};
constexpr int kUnsentBytesMax = 128 << 10;
constexpr std::chrono::milliseconds kRefusalTimeout{5000};  // As long as the shipped probes wait.

// Limits the unsent bytes that the kernel holds. Without this limit, megabytes may wait for a slow
// client. The kernel then accepts more only in large steps, and a slow client looks like one that
// has stopped.
class UnsentBytesMax {
 public:
  explicit UnsentBytesMax(int bytes) : bytes_(bytes) {}

  // The interface that Asio requires of a socket option.
  template <class Protocol>
  int level(const Protocol& /*protocol*/) const {
    return IPPROTO_TCP;
  }
  template <class Protocol>
  int name(const Protocol& /*protocol*/) const {
    return TCP_NOTSENT_LOWAT;
  }
  template <class Protocol>
  const int* data(const Protocol& /*protocol*/) const {
    return &bytes_;
  }
  template <class Protocol>
  std::size_t size(const Protocol& /*protocol*/) const {
    return sizeof(bytes_);
  }

 private:
  const int bytes_;
};

std::string_view Held(const beast::flat_buffer& buffer) {
  return {static_cast<const char*>(buffer.data().data()), buffer.size()};
}

ResponseForm FormOf(const RequestParser& parser, bool may_keep_alive) {
  return {.http_1_0 = parser.get().version() == 10,
          .head = parser.get().method() == beast_http::verb::head,
          .keep_alive = parser.keep_alive() && may_keep_alive};
}

bool IsLivenessProbe(const Exchange& exchange) {
  const std::string_view target = exchange.head().target();
  return target.substr(0, target.find('?')) == "/livez";
}

}  // namespace

Result<std::unique_ptr<net::Listener>> Listen(const TransportOptions& options,
                                              const TransportDeps& deps, Handler handler) {
  auto shared = std::make_shared<const Connection::Shared>(
      Connection::Shared{.options = options, .deps = deps, .handler = std::move(handler)});
  return net::Listener::Start(options.listener,
                              {.clock = deps.clock,
                               .logger = deps.logger,
                               .connections = deps.connections,
                               .connections_refused = deps.connections_refused},
                              [shared = std::move(shared)](net::Stream stream, net::Peer peer) {
                                return std::make_shared<Connection>(std::move(stream),
                                                                    std::move(peer), shared);
                              });
}

Connection::Connection(net::Stream stream, net::Peer peer, std::shared_ptr<const Shared> shared)
    : stream_(std::move(stream)), shared_(std::move(shared)), peer_(std::move(peer)) {
  error_code ignored;  // The connection works without these options, too.
  stream_.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
  stream_.socket().set_option(UnsentBytesMax(kUnsentBytesMax), ignored);
}

void Connection::Drain() {
  asio::post(stream_.get_executor(), [self = shared_from_this()] {
    self->draining_ = true;
    if (self->idle_) {
      self->stream_.close();
    }
  });
}

void Connection::Abort() {
  asio::post(stream_.get_executor(), [self = shared_from_this()] {
    self->draining_ = true;
    self->stream_.close();
    if (self->on_abort_ != nullptr) {
      self->on_abort_();
    }
  });
}

// Any thread.
void Connection::CutOff() {
  asio::post(stream_.get_executor(), [self = shared_from_this()] {
    self->deps_.logger.Info("slow client cut off", {{"peer", std::string_view(self->peer_.name)}});
  });
  Abort();
}

net::Client::Time Connection::IdleDue() const {
  return deps_.clock.Monotonic() + options_.idle_grace;
}

// Reads what precedes the first request. Returns false if the connection must be closed.
Awaitable<bool> Connection::Open(std::chrono::milliseconds timeout) {
  if (!peer_.account.empty()) {
    co_return true;
  }
  const auto has_peer = [this](const NetworkRange& range) { return range.Contains(peer_.address); };
  bool ready = true;
  if (std::ranges::any_of(options_.proxy_protocol_from, has_peer)) {
    ready = co_await ReadProxyHeader(timeout);
  }
  if (ready && deps_.tls) {
    ready = co_await StartTls(timeout);
  }
  co_return ready;
}

// Leaves the byte in the socket, where TLS expects it. Returns nothing if the client left or is silent.
Awaitable<std::optional<char>> Connection::PeekFirstByte(std::chrono::milliseconds timeout) {
  error_code failed;
  {
    // The stream's own timeouts do not cover this wait.
    const net::Client::Wait wait(client_, net::Client::Side::kSends, IdleDue());
    asio::steady_timer deadline(stream_.get_executor(), timeout);
    deadline.async_wait([self = shared_from_this()](const error_code& ended) {
      if (!ended) {
        error_code ignored;
        self->stream_.socket().cancel(ignored);
      }
    });
    idle_ = true;
    co_await stream_.socket().async_wait(asio::socket_base::wait_read,
                                         asio::redirect_error(asio::use_awaitable, failed));
    idle_ = false;
  }
  char first = 0;
  if (!failed) {
    stream_.socket().receive(asio::buffer(&first, 1), asio::socket_base::message_peek, failed);
  }
  co_return failed ? std::nullopt : std::optional(first);
}

// The header is optional, because nodes pass requests on without one. Bytes that only begin like a
// header stay in the buffer, as the beginning of the first request.
Awaitable<bool> Connection::ReadProxyHeader(std::chrono::milliseconds timeout) {
  const std::optional<char> first = co_await PeekFirstByte(timeout);
  if (!first) {
    co_return false;
  }
  ProxyHeader header = ParseProxyHeader({&*first, 1});
  error_code failed;
  stream_.expires_after(timeout);
  {
    const net::Client::Wait wait(client_, net::Client::Side::kSends, IdleDue());
    while (!failed && header.state == ProxyHeader::State::kIncomplete) {
      const std::size_t size =
          co_await stream_.ReadSome(buffer_.prepare(header.size - buffer_.size()), failed);
      buffer_.commit(size);
      header = ParseProxyHeader(Held(buffer_));
    }
  }
  if (header.state == ProxyHeader::State::kMalformed) {
    const Refusal refusal{400, "malformed header of the PROXY protocol\n"};
    co_await RefuseRequest(refusal, false);
    co_return false;
  }
  buffer_.consume(header.size);
  if (header.client) {
    peer_.address = header.client->host;
    peer_.name = JoinHostPort(header.client->host, header.client->port);
  }
  co_return !failed;
}

// Returns false if the client does not speak TLS. It then gets an answer that it can read.
Awaitable<bool> Connection::StartTls(std::chrono::milliseconds timeout) {
  constexpr char kHandshake = 22;  // The first byte of a TLS connection (RFC 8446, 5.1).
  std::optional<char> first;
  if (buffer_.size() == 0) {
    first = co_await PeekFirstByte(timeout);
  } else {
    first = Held(buffer_).front();
  }
  if (!first) {
    co_return false;
  }
  stream_.expires_after(timeout);
  if (*first != kHandshake) {
    const Refusal refusal{400, "this server speaks HTTPS here: use a URL with https://\n"};
    co_await RefuseRequest(refusal, false);
    co_return false;
  }
  const error_code failed = co_await stream_.Accept(deps_.tls());
  co_return !failed;
}

Awaitable<void> Connection::Run() {
  const bool ready = co_await Open(options_.header_timeout);
  while (ready) {
    const bool requested = co_await WaitForRequest();
    if (!requested) {
      break;
    }
    const bool more = co_await ServeOne();
    if (!more) {
      break;
    }
  }
  if (stream_.encrypted() && !draining_) {
    co_await stream_.End();  // Otherwise the client takes the end of an answer for an attack.
  }
  stream_.close();
}

Awaitable<void> Connection::Refuse() {
  const bool ready = co_await Open(kRefusalTimeout);
  if (ready) {
    co_await RefuseOne();
  }
  stream_.close();
}

// An orchestrator would kill a node whose liveness probe fails, and so move its load to the other nodes.
Awaitable<void> Connection::RefuseOne() {
  RequestParser parser;
  idle_ = true;  // A silent client does not delay a stop.
  const bool requested = co_await ReadHead(parser, kRefusalTimeout);
  idle_ = false;
  if (!requested) {
    co_return;
  }
  RequestBody body(stream_, buffer_, parser, client_, options_, deps_);
  ResponseWriter response(stream_, FormOf(parser, false), nullptr, client_, options_, deps_);
  Exchange exchange(stream_, buffer_, on_abort_, client_, peer_, parser, body, response);
  if (IsLivenessProbe(exchange)) {
    co_await Handle(exchange);
  } else {
    ResponseHead head = PlainTextHead(503);
    head.headers.emplace_back("Retry-After", "2");
    const Status sent = co_await response.Send(std::move(head), "too many connections\n");
    static_cast<void>(sent);  // A client that left needs no answer.
  }
  if (response.finished()) {
    co_await CloseLingering();
  }
}

Awaitable<bool> Connection::WaitForRequest() {
  int empty_lines = 0;
  while (!draining_) {
    // Some old clients end a body with an empty line that they do not count (RFC 9112, 2.2).
    while (empty_lines < kEmptyLinesMax && Held(buffer_).starts_with("\r\n")) {
      buffer_.consume(2);
      empty_lines += 1;
    }
    if (buffer_.size() != 0 && Held(buffer_) != "\r") {
      co_return true;
    }
    const bool more = co_await WaitForBytes();
    if (!more) {
      break;
    }
  }
  co_return false;
}

// Waits between requests. Returns false if the client left or the idle timeout has passed.
Awaitable<bool> Connection::WaitForBytes() {
  if (buffer_.size() == 0 && buffer_.capacity() > kIdleBufferBytes) {
    buffer_.shrink_to_fit();  // Keeps the memory of idle connections small.
  }
  idle_ = true;
  error_code failed;
  const net::Client::Wait wait(client_, net::Client::Side::kSends, IdleDue());
  stream_.expires_after(options_.idle_timeout);
  const std::size_t size = co_await stream_.ReadSome(buffer_.prepare(kIdleBufferBytes), failed);
  idle_ = false;
  buffer_.commit(size);
  co_return !failed;
}

// Refuses a request whose end is ambiguous. Beast has already refused requests that it cannot
// parse, and those with both a length and chunked coding.
std::optional<Connection::Refusal> Connection::CheckFraming(const RequestParser& parser) {
  const auto& message = parser.get();
  if (message.version() != 10 && message.version() != 11) {
    return Refusal{505, "only HTTP/1.0 and HTTP/1.1 are supported\n"};
  }
  const std::size_t hosts = message.count(beast_http::field::host);
  if (hosts > 1 || (hosts == 0 && message.version() == 11)) {
    return Refusal{400, "exactly one Host header is required\n"};
  }
  const std::size_t codings = message.count(beast_http::field::transfer_encoding);
  if (codings > 0) {
    if (codings > 1 || message.version() == 10 ||
        message.count(beast_http::field::content_length) > 0) {
      return Refusal{400, "ambiguous length of the request\n"};
    }
    if (!EqualsIgnoringCase(FromBeast(message[beast_http::field::transfer_encoding]), "chunked")) {
      return Refusal{501, "unknown Transfer-Encoding\n"};
    }
  }
  const std::string_view expectation = FromBeast(message[beast_http::field::expect]);
  if (!expectation.empty() && !EqualsIgnoringCase(expectation, "100-continue")) {
    return Refusal{417, "unknown expectation\n"};
  }
  if (!OriginForm(FromBeast(message.target()))) {
    return Refusal{400, "the request target must be a path, or an http URL\n"};
  }
  return std::nullopt;
}

// Returns false if there is no request, or if it was refused.
Awaitable<bool> Connection::ReadHead(RequestParser& parser, std::chrono::milliseconds timeout) {
  parser.header_limit(static_cast<std::uint32_t>(options_.header_bytes_max));
  parser.body_limit(boost::none);
  error_code failed;
  {
    const net::Client::Wait wait(client_, net::Client::Side::kSends, IdleDue());
    stream_.expires_after(timeout);
    co_await ReadMessageHead<true>(stream_, buffer_, parser, failed);
  }
  if (failed == beast_http::error::header_limit || failed == beast_http::error::buffer_overflow) {
    const bool in_first_line = parser.get().target().empty();
    const std::string text = fmt::format(
        "the request {} is too {}: the limit is {} bytes\n", in_first_line ? "target" : "header",
        in_first_line ? "long" : "large", options_.header_bytes_max);
    const Refusal refusal{in_first_line ? 414U : 431U, text};
    co_await RefuseRequest(refusal, false);
    co_return false;
  }
  if (failed == beast_http::error::end_of_stream || failed == beast_http::error::partial_message ||
      (failed && failed.category() != make_error_code(beast_http::error::bad_method).category())) {
    co_return false;  // The client left or was too slow.
  }
  if (failed) {
    const Refusal refusal{400, "malformed request\n"};
    co_await RefuseRequest(refusal, false);
    co_return false;
  }
  const std::optional<Refusal> refusal = CheckFraming(parser);
  if (refusal.has_value()) {
    co_await RefuseRequest(*refusal, parser.get().version() == 10);
    co_return false;
  }
  co_return true;
}

// Returns whether the connection can serve another request.
Awaitable<bool> Connection::ServeOne() {
  RequestParser parser;
  const bool requested = co_await ReadHead(parser, options_.header_timeout);
  if (!requested) {
    co_return false;
  }
  RequestBody body(stream_, buffer_, parser, client_, options_, deps_);
  ResponseWriter response(stream_, FormOf(parser, !draining_), &body, client_, options_, deps_);
  Exchange exchange(stream_, buffer_, on_abort_, client_, peer_, parser, body, response);
  co_await Handle(exchange);
  const bool more = co_await EndOfRequest(body, response);
  co_return more;
}

Awaitable<void> Connection::Handle(Exchange& exchange) {
  client_.times().Begin(deps_.clock);
  std::string thrown;
  try {
    co_await handler_(exchange);
  } catch (const std::exception& error) {
    thrown = error.what();
  }
  ResponseWriter& response = exchange.response();
  if (!thrown.empty() || !response.started()) {
    LogFailure(thrown);
  }
  if (!response.started()) {
    response.CloseAfterwards();
    ResponseHead head = PlainTextHead(500);
    const Status sent = co_await response.Send(std::move(head), "internal error\n");
    static_cast<void>(sent);  // A client that left needs no answer.
  }
  LogAccess(exchange);
}

// Reads the connection up to the next request. Returns false if it must be closed instead.
Awaitable<bool> Connection::EndOfRequest(RequestBody& body, ResponseWriter& response) {
  if (!response.finished()) {
    co_return false;  // Closing shows the client that the answer is incomplete.
  }
  if (response.keep_alive() && !draining_) {
    const bool drained = body.finished() || co_await body.Drain(options_.drain_bytes_max);
    if (drained) {
      co_return true;
    }
  }
  if (!body.finished()) {
    co_await CloseLingering();
  }
  co_return false;
}

Awaitable<void> Connection::RefuseRequest(Refusal refusal, bool http_1_0) {
  const ResponseForm form{.http_1_0 = http_1_0};
  ResponseWriter response(stream_, form, nullptr, client_, options_, deps_);
  ResponseHead head = PlainTextHead(refusal.status);
  LogRefusal(refusal);
  const Status sent = co_await response.Send(std::move(head), refusal.message);
  if (sent) {
    co_await CloseLingering();
  }
}

// Closing a socket with unread bytes resets the connection, and the client may lose the answer.
// Therefore this reads for a moment what the client still sends.
Awaitable<void> Connection::CloseLingering() {
  error_code failed;
  co_await stream_.End();
  buffer_.clear();
  std::size_t dropped = 0;
  stream_.expires_after(kLingerTimeout);
  while (!failed && dropped < kLingerBytesMax) {
    dropped += co_await stream_.ReadSome(buffer_.prepare(16 << 10), failed);
  }
}

void Connection::LogFailure(std::string_view error) {
  deps_.logger.Fail("request failed", {{"peer", std::string_view(peer_.name)}, {"error", error}});
}

void Connection::LogRefusal(const Refusal& refusal) {
  deps_.logger.Info("request refused", {{"peer", std::string_view(peer_.name)},
                                        {"status", std::uint64_t{refusal.status}}});
}

void Connection::LogAccess(Exchange& exchange) {
  const ExchangeNotes& notes = exchange.notes();
  const RequestBody& body = exchange.body();
  const ResponseWriter& response = exchange.response();
  const env::StageTimes& times = client_.times();
  const auto ms = [](std::chrono::nanoseconds time) {
    return static_cast<std::uint64_t>(time / std::chrono::milliseconds(1));
  };
  const std::string method = Printable(exchange.head().sent_method(), 16);
  const std::string target = Printable(exchange.head().target(), 300);
  const std::string agent = Printable(exchange.head().Find("user-agent"), 100);
  deps_.logger.Info("request", {{"peer", std::string_view(peer_.name)},
                                {"user", std::string_view(notes.user)},
                                {"method", std::string_view(method)},
                                {"target", std::string_view(target)},
                                {"repository", std::string_view(notes.repository)},
                                {"service", std::string_view(notes.service)},
                                {"status", std::uint64_t{response.status()}},
                                {"complete", std::uint64_t{response.finished() ? 1U : 0U}},
                                {"bytes_in", body.bytes()},
                                {"bytes_out", response.bytes()},
                                {"ms", ms(times.elapsed())},
                                {"agent", std::string_view(agent)},
                                {"session", std::string_view(notes.session)},
                                {"by", std::string_view(notes.by)},
                                {"credential", std::string_view(notes.credential)},
                                {"request_id", std::string_view(notes.request_id)},
                                {"admission_ms", ms(times.of(env::Stage::kAdmission))},
                                {"waking_ms", ms(times.of(env::Stage::kWaking))},
                                {"checks_ms", ms(times.of(env::Stage::kChecks))},
                                {"scripts_ms", ms(times.of(env::Stage::kScripts))},
                                {"replication_ms", ms(times.of(env::Stage::kReplication))}});
}

}  // namespace quorate::http
