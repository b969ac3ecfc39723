// Protocol: all layers of one connection above TLS. A state machine without I/O.
//
// A client that begins with the word "backchannel" speaks yamux, and HTTP/2 within its first stream. Any other speaks HTTP/2.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "grpc/http2.h"
#include "grpc/yamux.h"

namespace quorate::grpc {

class Protocol {
 public:
  // As for Http2.
  explicit Protocol(Http2::OnRequest on_request)
      : decided_(!on_request), http2_(std::move(on_request)) {}

  // For a client, before its first byte.
  void Multiplex();

  // After an error the connection must be closed.
  Status Feed(std::string_view bytes);
  Status Produce(std::string& out);
  // Nothing is left to send, and nothing more will come.
  bool is_done();

  Http2& http2() { return http2_; }
  // Null if the connection is not multiplexed.
  Yamux* yamux() { return yamux_.get(); }

 private:
  Status FeedLayers(std::string_view bytes);

  std::string begin_;  // What a server has received of the word, or a client has to send.
  bool decided_;
  Http2 http2_;
  std::unique_ptr<Yamux> yamux_;
};

}  // namespace quorate::grpc
