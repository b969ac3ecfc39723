// Http2: one end of an HTTP/2 connection, on nghttp2. A state machine without I/O.
//
// The window of the connection returns at once, and that of a stream when its reader has taken the bytes. So one slow
// stream never stops another.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "grpc/wire.h"

namespace quorate::grpc {

struct Http2Stream {
  Metadata headers;
  Metadata trailers;
  ByteQueue in;
  ByteQueue out;  // Call Http2::Send() after a change.
  bool in_ended = false;
  bool closed = false;                      // Nothing more passes in either direction.
  bool refused = false;                     // The server has not begun to work on it.
  std::function<void()> on_change = [] {};  // Any of these has changed.

  // The rest belongs to Http2.
  std::int32_t id = 0;
  std::size_t header_bytes = 0;
  bool has_headers = false;
  bool answered = false;
  bool out_ended = false;
  Metadata last_fields;
};

class Http2 {
 public:
  using OnRequest = std::function<void(const std::shared_ptr<Http2Stream>&)>;

  // With `on_request` it is a server, otherwise a client. The function runs within Feed().
  explicit Http2(OnRequest on_request);
  ~Http2();
  Http2(const Http2&) = delete;
  Http2& operator=(const Http2&) = delete;

  // After an error the connection must be closed.
  Status Feed(std::string_view bytes);
  // Appends frames until `out` has about `size_max` bytes. Streams take turns.
  Status Produce(std::string& out, std::size_t size_max);
  // No stream is open, and no new one may begin.
  bool is_done() const;
  // The connection is gone. Closes all streams.
  void CloseAll();
  // Refuses new streams, and lets the others continue.
  void GoAway();
  // For a server: asks the client to begin no more streams, but still takes those that are on their way. GoAway()
  // follows by itself after a round trip (RFC 9113, section 6.8).
  void AnnounceGoAway();
  // The other end has sent its settings. A client sends no request before that.
  bool was_greeted() const { return was_greeted_; }

  // For a client. Null: the connection takes no new stream.
  std::shared_ptr<Http2Stream> Request(const Metadata& headers);
  // Sends `out`. A server's answer begins with the first call.
  void Send(Http2Stream& stream);
  // Ends this side after `out`. Only a server has trailers.
  void End(Http2Stream& stream, Metadata trailers);
  void Reset(Http2Stream& stream);
  // Removes bytes from `in`, and lets the other side send as many more.
  void Consume(Http2Stream& stream, std::size_t count);

 private:
  struct Session;

  const OnRequest on_request_;
  bool was_greeted_ = false;
  bool awaits_ping_ = false;  // Of AnnounceGoAway().
  absl::flat_hash_map<std::int32_t, std::shared_ptr<Http2Stream>> streams_;
  const std::unique_ptr<Session> session_;
};

}  // namespace quorate::grpc
