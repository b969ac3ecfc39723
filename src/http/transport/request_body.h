// RequestBody: streams the body of one request. It handles Content-Length and chunked coding, and
// decodes gzip. It reads into the connection's buffer, so its memory does not depend on the size of
// the body.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/transport/body_framing.h"
#include "http/transport/inflate.h"
#include "http/transport/message_head.h"
#include "http/transport/transport.h"
#include "net/client.h"
#include "net/pace.h"
#include "net/stream.h"

namespace quorate::http {

// Belongs to the connection's strand. Everything that it refers to outlives it.
class RequestBody {
 public:
  RequestBody(net::Stream& stream, beast::flat_buffer& buffer, const RequestParser& parser,
              net::Client& client, const TransportOptions& options, const TransportDeps& deps);

  RequestBody(const RequestBody&) = delete;
  RequestBody& operator=(const RequestBody&) = delete;

  // From now on Read() returns decoded bytes.
  void DecodeGzip();
  // Makes Read() fail with kResourceExhausted after more bytes than this, encoded or decoded.
  void LimitBytes(std::uint64_t bytes_max) { bytes_max_ = bytes_max; }

  // Returns the next bytes, valid until the next call. Returns an empty view at the end.
  //   kCancelled          the client left or was too slow before the end of the body
  //   kInvalidArgument    the chunked coding or the gzip data is malformed
  //   kResourceExhausted  see LimitBytes()
  Awaitable<Result<std::string_view>> Read();

  // Reads, checks and drops the rest. Fails like Read(), and with kResourceExhausted if more than
  // `bytes_max` are left. Does nothing if the client still waits for "100 Continue".
  Awaitable<Status> ReadRest(std::uint64_t bytes_max);
  // Skips the rest of the body without decoding it, so that the next request can be read. Returns
  // false if the end does not come within `bytes_max`.
  Awaitable<bool> Drain(std::uint64_t bytes_max);

  // Keeps the bytes that are read from now on for Rewind(), until there are more than `bytes_max` in all.
  void Keep(std::size_t bytes_max) { kept_bytes_max_ = bytes_max; }
  // All that was read is kept; and that is the whole body.
  bool is_kept() const { return is_kept_; }
  bool is_kept_whole() const { return is_kept_ && framing_.finished(); }
  // Read() begins again with the first byte. Ends Keep() and DecodeGzip(). REQUIRES: is_kept().
  void Rewind();
  // Rewind() for a caller that has read and kept the whole body itself.
  void Restore(std::string whole);

  // The whole body was taken from the connection, and no view of it is in use.
  bool finished() const { return framing_.finished() && lent_ == 0; }
  // It is unclear where the next request begins. Either the framing is malformed, or the client
  // waits for "100 Continue" and may or may not send this body.
  bool end_unknown() const { return malformed_ || continue_due_; }
  std::uint64_t bytes() const { return raw_bytes_; }

 private:
  Awaitable<Result<std::string_view>> ReadRaw();
  Awaitable<Status> SendContinue();
  Awaitable<Status> Fill();
  std::chrono::milliseconds Timeout() const;
  void Release();
  void KeepPiece(std::string_view piece);

  net::Stream& stream_;
  beast::flat_buffer& buffer_;
  net::Client& client_;
  const TransportOptions& options_;
  const TransportDeps& deps_;

  BodyFraming framing_;
  bool malformed_ = false;      // The end of the body is unknown.
  std::size_t lent_ = 0;        // Bytes at the front of buffer_ that the last view refers to.
  std::string_view undecoded_;  // Within buffer_.
  std::unique_ptr<Inflater> inflater_;
  bool continue_due_;  // The client waits for "100 Continue".
  std::uint64_t bytes_max_ = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t bytes_ = 0;             // Returned by Read().
  std::uint64_t raw_bytes_ = 0;         // Read, without chunk framing.
  std::chrono::nanoseconds waited_{0};  // Total time spent waiting for the client.
  net::Pace pace_;

  std::string kept_;           // Without chunk framing, and not decoded.
  std::size_t kept_read_ = 0;  // Less than all after Rewind().
  std::size_t kept_bytes_max_ = 0;
  bool is_kept_ = true;
};

}  // namespace quorate::http
