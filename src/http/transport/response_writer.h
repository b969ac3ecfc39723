// ResponseWriter: sends the answer to one request, either whole with a length, or streamed in
// chunks that are sent at once. Its headers forbid caches to keep any answer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "http/transport/transport.h"
#include "net/asio.h"
#include "net/client.h"
#include "net/pace.h"
#include "net/stream.h"

namespace quorate::http {

class RequestBody;

using Header = std::pair<std::string, std::string>;

struct ResponseHead {
  unsigned status = 200;
  std::string content_type;     // Empty: none.
  std::vector<Header> headers;  // Never with bytes from a client.
};

ResponseHead PlainTextHead(unsigned status);

// The properties of the request that determine the form of the answer.
struct ResponseForm {
  bool http_1_0 = false;  // No chunks: the end of the connection ends the body.
  bool head = false;      // HEAD: no body.
  bool keep_alive = false;
};

// Belongs to the connection's strand. Every call fails with kCancelled after the client left, took
// nothing for the write timeout, or was cut off (client.h).
class ResponseWriter {
 public:
  // `body` is the body of the request; null if the request is refused without reading it.
  ResponseWriter(net::Stream& stream, ResponseForm form, RequestBody* body, net::Client& client,
                 const TransportOptions& options, const TransportDeps& deps);

  ResponseWriter(const ResponseWriter&) = delete;
  ResponseWriter& operator=(const ResponseWriter&) = delete;

  // Adds a header to the answer, whatever it will be. REQUIRES: nothing was started, and `value`
  // has no bytes from a client.
  void AddHeader(std::string_view name, std::string value);
  std::vector<Header>& added_headers() { return headers_; }

  // The answer gets the header Server-Timing, unless it has that of another node.
  void ShowTimes() { shows_times_ = true; }

  // Sends "100 Continue" with one header, before the answer. REQUIRES: as AddHeader().
  Awaitable<Status> SendInterim(std::string_view name, std::string value);

  // Sends the whole answer. REQUIRES: nothing was started. Before a success (2xx) it reads the rest
  // of the request's body. If that is malformed or incomplete, it sends an error instead.
  Awaitable<Status> Send(ResponseHead head, std::string_view body);

  // Sends a streamed answer. The head is sent with the first piece. Without Finish(), the client
  // sees that the answer is incomplete.
  // An HTTP/1.0 client sees that only if it knows the length.
  void Start(const ResponseHead& head, std::optional<std::uint64_t> length = std::nullopt);
  // The same with Content-Length instead of chunks. REQUIRES: Finish() comes after exactly so many bytes.
  void StartSized(const ResponseHead& head, std::uint64_t length);
  Awaitable<Status> Write(std::string_view piece);
  Awaitable<Status> Finish();

  // Closes the connection after this answer. The rest of the request is not checked.
  void CloseAfterwards() {
    form_.keep_alive = false;
    body_ = nullptr;
  }

  bool started() const { return status_ != 0; }
  bool finished() const { return finished_; }
  bool keep_alive() const { return form_.keep_alive; }
  unsigned status() const { return status_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  Awaitable<Status> SendWhole(const ResponseHead& head, std::string_view body);
  void CloseIfEndUnknown();
  std::string RenderHead(const ResponseHead& head) const;
  Awaitable<Status> WriteAll(net::Stream::Pieces pieces);

  net::Stream& stream_;
  ResponseForm form_;
  RequestBody* body_;
  net::Client& client_;
  const TransportOptions& options_;
  const TransportDeps& deps_;

  std::vector<Header> headers_;  // From AddHeader().
  unsigned status_ = 0;
  bool shows_times_ = false;
  bool chunked_ = false;
  bool finished_ = false;
  std::optional<Error> broken_;  // Why nothing can be sent any more.
  std::string pending_head_;     // Rendered, not yet sent.
  std::uint64_t bytes_ = 0;
  net::Pace pace_;
};

// "Not Found"
std::string_view ReasonPhrase(unsigned status);

}  // namespace quorate::http
