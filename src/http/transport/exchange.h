// Exchange: one request and its answer. This is what a handler gets.
//
// It belongs to the connection's strand.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "http/transport/message_head.h"
#include "http/transport/request_body.h"
#include "http/transport/response_writer.h"
#include "net/client.h"
#include "net/stream.h"

namespace quorate::http {

// The head of a request, checked by the transport. Views live as long as the exchange.
class RequestHead {
 public:
  explicit RequestHead(const RequestParser& parser) : message_(parser.get()) {}

  // Returns "GET" also for HEAD. Handlers answer both alike, and ResponseWriter leaves out the
  // body.
  std::string_view method() const;
  std::string_view sent_method() const;
  std::string_view target() const;  // Origin form: "/a/b.git/info/refs?service=..."
  // Returns the value of a header, or "". The case of `name` does not matter.
  std::string_view Find(std::string_view name) const;
  // All values of a header that is a list, with commas.
  std::string FindList(std::string_view name) const;
  // The request has this header more than once.
  bool Repeats(std::string_view name) const;

 private:
  const RequestParser::value_type& message_;
};

// What the handler adds to the access log.
struct ExchangeNotes {
  std::string service = "other";
  std::string repository;
  std::string user;
  std::string credential;  // The name of the token, key or job.
  std::string request_id;
  std::string session;  // The client's session id, sanitised.
  std::string by;  // What answered: "memory", "process" or "cache" for a fetch, or another node.
};

class Exchange {
 public:
  // All references outlive the exchange. WatchGone() sets `on_abort`; the connection calls it when
  // the server closes the connection.
  Exchange(net::Stream& stream, beast::flat_buffer& buffer, std::function<void()>& on_abort,
           net::Client& client, const net::Peer& peer, const RequestParser& parser,
           RequestBody& body, ResponseWriter& response)
      : stream_(stream),
        buffer_(buffer),
        on_abort_(on_abort),
        client_(client),
        peer_(peer),
        head_(parser),
        body_(body),
        response_(response) {}

  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  const RequestHead& head() const { return head_; }
  RequestBody& body() { return body_; }
  ResponseWriter& response() { return response_; }
  ExchangeNotes& notes() { return notes_; }
  // Used to close the connection when another client needs its place or its process (client.h).
  net::Client& client() { return client_; }
  // Headers of proxies are ignored, because a client could forge them.
  const net::Peer& peer() const { return peer_; }

  // Ends a Read() of the body that waits in another coroutine. The connection closes after this
  // exchange.
  void StopReading();

  // While the returned object exists, `on_gone` is called once when the client or a stop of the
  // server closes the connection. It runs on the connection's strand. If the client has already
  // sent its next request, its departure goes unnoticed. REQUIRES: the body was read to its end,
  // and nothing reads from the connection.
  [[nodiscard]] std::unique_ptr<net::GoneWatch> WatchGone(std::function<void()> on_gone);

 private:
  net::Stream& stream_;
  beast::flat_buffer& buffer_;
  std::function<void()>& on_abort_;
  net::Client& client_;
  const net::Peer& peer_;
  RequestHead head_;
  RequestBody& body_;
  ResponseWriter& response_;
  ExchangeNotes notes_;
};

// Answers one request. The exchange outlives the coroutine. After a missing or unfinished answer,
// or an exception, the connection is closed.
using Handler = std::function<Awaitable<void>(Exchange& exchange)>;

}  // namespace quorate::http
