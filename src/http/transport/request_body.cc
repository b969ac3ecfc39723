#include "http/transport/request_body.h"

#include <algorithm>
#include <utility>

namespace quorate::http {
namespace {

constexpr std::size_t kPieceBytes = 64 << 10;
constexpr std::size_t kSmallPieceBytes = 512;

BodyFraming FramingOf(const RequestParser& parser) {
  return parser.chunked() ? BodyFraming::Chunked()
                          : BodyFraming::OfLength(parser.content_length().value_or(0));
}

std::string WhyItStopped(const error_code& failed) {
  if (net::Stream::IsTimeout(failed)) {
    return "the client sent its body too slowly";
  }
  return failed == asio::error::eof ? "the request ends within its body" : "the client went away";
}

}  // namespace

RequestBody::RequestBody(net::Stream& stream, beast::flat_buffer& buffer,
                         const RequestParser& parser, net::Client& client,
                         const TransportOptions& options, const TransportDeps& deps)
    : stream_(stream),
      buffer_(buffer),
      client_(client),
      options_(options),
      deps_(deps),
      framing_(FramingOf(parser)),
      continue_due_(parser.get().version() >= 11 && !framing_.finished() &&
                    !parser.get()[beast::http::field::expect].empty()),
      pace_(options.pace_bytes_per_second_min, options.pace_grace) {
}

void RequestBody::DecodeGzip() {
  inflater_ = std::make_unique<Inflater>();
}

Awaitable<Result<std::string_view>> RequestBody::Read() {
  std::string_view piece;
  if (inflater_ == nullptr) {
    Result<std::string_view> raw = co_await ReadRaw();
    if (!raw) {
      co_return std::move(raw).error();
    }
    piece = *raw;
  } else {
    while (piece.empty()) {
      if (undecoded_.empty()) {
        Result<std::string_view> raw = co_await ReadRaw();
        if (!raw) {
          co_return std::move(raw).error();
        }
        undecoded_ = *raw;
        if (undecoded_.empty()) {
          if (!inflater_->ended()) {
            co_return Error(Code::kInvalidArgument, "the gzip body ends too early");
          }
          break;
        }
      }
      Result<std::string_view> decoded = inflater_->Next(undecoded_);
      if (!decoded) {
        co_return std::move(decoded).error();
      }
      piece = *decoded;
    }
  }
  bytes_ += piece.size();
  // Encoded bytes count, too: gzip data can be larger than its content.
  if (std::max(bytes_, raw_bytes_) > bytes_max_) {
    co_return Error(Code::kResourceExhausted,
                    "the request is larger than " + std::to_string(bytes_max_) + " bytes");
  }
  co_return piece;
}

Awaitable<Status> RequestBody::SendContinue() {
  continue_due_ = false;
  constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
  error_code failed;
  stream_.expires_after(options_.write_timeout);
  co_await stream_.Write({kContinue}, failed);
  if (failed) {
    co_return Error(Code::kCancelled, "the client went away");
  }
  co_return Ok();
}

Awaitable<Result<std::string_view>> RequestBody::ReadRaw() {
  if (kept_read_ < kept_.size()) {
    const std::string_view again = std::string_view(kept_).substr(kept_read_, kPieceBytes);
    kept_read_ += again.size();
    co_return again;
  }
  if (continue_due_) {
    Status sent = co_await SendContinue();
    if (!sent) {
      co_return std::move(sent).error();
    }
  }
  Release();
  while (!malformed_) {
    const std::string_view held(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    std::string_view left = held;
    Result<std::string_view> piece = framing_.Next(left);
    malformed_ = !piece.has_value();
    if (!malformed_) {
      lent_ = held.size() - left.size();
      raw_bytes_ += piece->size();
      KeepPiece(*piece);
      deps_.bytes_in.Add(static_cast<double>(piece->size()));
    }
    if (malformed_ || !piece->empty()) {
      co_return piece;
    }
    Release();  // Framing without content.
    if (framing_.finished()) {
      co_return piece;
    }
    Status filled = co_await Fill();
    if (!filled) {
      co_return std::move(filled).error();
    }
  }
  co_return Error(Code::kInvalidArgument, "malformed body");
}

void RequestBody::KeepPiece(std::string_view piece) {
  is_kept_ = is_kept_ && (piece.empty() || kept_.size() + piece.size() <= kept_bytes_max_);
  if (is_kept_) {
    kept_ += piece;
  } else {
    std::string().swap(kept_);  // Frees the memory.
  }
  kept_read_ = kept_.size();
}

void RequestBody::Rewind() {
  QUORATE_CHECK(is_kept_);
  kept_read_ = kept_bytes_max_ = 0;
  bytes_ = 0;
  undecoded_ = {};
  inflater_.reset();
}

void RequestBody::Restore(std::string whole) {
  kept_ = std::move(whole);
  is_kept_ = true;
  Rewind();
}

void RequestBody::Release() {
  buffer_.consume(std::exchange(lent_, 0));
}

// Reads from the client into buffer_. Most bodies are small, so the space in the buffer depends on
// what is expected.
Awaitable<Status> RequestBody::Fill() {
  const bool small = framing_.expected() != 0 && framing_.expected() < kPieceBytes;
  const std::size_t space =
      small ? std::max<std::size_t>(framing_.expected(), kSmallPieceBytes) : kPieceBytes;
  error_code failed;
  stream_.expires_after(Timeout());
  const std::chrono::nanoseconds before = deps_.clock.Monotonic();
  const net::Client::Wait wait(client_, net::Client::Side::kSends, before + pace_.Allowance(0));
  const std::size_t size = co_await stream_.ReadSome(buffer_.prepare(space), failed);
  const std::chrono::nanoseconds took = deps_.clock.Monotonic() - before;
  buffer_.commit(size);
  waited_ += took;
  pace_.Count(size, took);
  if (failed) {
    co_return Error(Code::kCancelled, WhyItStopped(failed));
  }
  co_return Ok();
}

// Returns how long to wait for the next bytes. Only time spent waiting for the client counts. The
// server's own work on a body may take longer.
std::chrono::milliseconds RequestBody::Timeout() const {
  const std::chrono::milliseconds allowance =
      options_.body_grace +
      std::chrono::milliseconds(raw_bytes_ * 1000 /
                                std::max<std::uint64_t>(1, options_.body_bytes_per_second_min));
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(allowance - waited_);
  return std::clamp(left, std::chrono::milliseconds(1), options_.read_timeout);
}

Awaitable<Status> RequestBody::ReadRest(std::uint64_t bytes_max) {
  const std::uint64_t until = raw_bytes_ + bytes_max;
  while (!finished() && !continue_due_) {
    Result<std::string_view> piece = co_await Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    if (raw_bytes_ > until) {
      co_return Error(Code::kResourceExhausted, "the body is longer than expected");
    }
  }
  co_return Ok();
}

Awaitable<bool> RequestBody::Drain(std::uint64_t bytes_max) {
  if (continue_due_) {
    co_return false;  // Without "100 Continue" the client may or may not send it.
  }
  const std::uint64_t until = raw_bytes_ + bytes_max;
  while (!finished() && raw_bytes_ < until) {
    Result<std::string_view> piece = co_await ReadRaw();
    if (!piece) {
      co_return false;
    }
  }
  co_return finished();
}

}  // namespace quorate::http
