// HttpClient sends requests with libcurl, and keeps the connections for later ones. It follows no redirect.
//
// Safe from any thread. Calls block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"

namespace quorate::http_client {

struct ClientOptions {
  // Zero: no limit. For connecting, libcurl then allows five minutes.
  std::chrono::milliseconds timeout{0};  // For a whole request.
  std::chrono::milliseconds connect_timeout{0};
  std::chrono::seconds idle_timeout{0};  // For a transfer that makes no progress.
  std::size_t body_bytes_max = 1 << 20;  // Of Response::body.
  // The body of the answer does not matter: it is read, and dropped whatever its size.
  bool drop_body = false;
  bool https_only = false;
  std::string ca_file{};      // Empty: those of http_client/authorities.h.
  std::string unix_socket{};  // Empty: TCP.
  bool use_proxy = false;     // The one that the environment names, as in `https_proxy`.
  std::string
      proxy{};  // The URL of one for every request. It overrides `use_proxy`; `may_connect` must be null.
  // Gets each IP address of the host before the client connects to it. Null: any address. It overrides `use_proxy`.
  std::function<bool(std::string_view address)> may_connect{};
};

// For AWS Signature Version 4.
struct AwsSigning {
  std::string region;
  std::string service;
  std::string key_id;
  std::string secret;
};

// A body of any size that is read while it is sent.
struct BodySource {
  std::function<Result<std::string>()> next;  // Empty at the end. Its error ends the request.
  std::optional<std::uint64_t> size{};
  // Replaces `idle_timeout`, which demands a byte a second and so ignores rare keepalives.
  std::chrono::seconds silence_max{0};
};

// The detail of an error: no server accepted the connection.
struct ConnectFailure final : ErrorDetail {};

struct Request {
  std::string method = "GET";
  std::string url{};
  std::vector<std::string> headers{};  // "Name: value".
  std::optional<std::string_view> body{};
  const BodySource* source = nullptr;  // In place of `body`.
  std::uint64_t from_byte = 0;         // Asks for the rest of the answer from here on.
  std::uint64_t end_byte = 0;          // If not 0, asks only for the bytes before this one.
  std::optional<AwsSigning> aws{};
  // Gets the body of a 2xx answer as it arrives, in place of Response::body. Its error ends the request.
  std::function<Status(std::string_view bytes)> sink{};
  std::function<bool()> cancelled{};  // Is called about once a second, or more often.
};

struct Response {
  int status = 0;
  std::string body{};      // Cut at `body_bytes_max` unless the status is 2xx.
  std::string etag{};      // As the server wrote it.
  std::string location{};  // Where a redirect leads, as an absolute URL. It may have a password.
  std::chrono::seconds retry_after{0};
  std::optional<std::chrono::sys_seconds> date{};   // The server's clock, if it says so.
  std::optional<std::chrono::seconds> stale_age{};  // base/stale_answer.h

  bool ok() const { return status / 100 == 2; }
};

class HttpClient {
 public:
  explicit HttpClient(ClientOptions options);

  // Returns the answer, whatever its status. Messages of errors do not contain the URL, which may have a password.
  //   kUnavailable         no complete answer arrived in time, or the request was cancelled
  //   kPermissionDenied    `may_connect` refused every address of the host
  //   kResourceExhausted   the body of a 2xx answer exceeds `body_bytes_max`
  // Also fails like `sink` and `source`.
  Result<Response> Send(const Request& request);

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;

  Handle TakeHandle();

  const ClientOptions options_;

  Mutex mutex_;
  // With their connections. As many as requests have run at once.
  std::vector<Handle> idle_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::http_client
