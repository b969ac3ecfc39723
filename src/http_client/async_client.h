// AsyncClient sends any number of requests at once on one thread of its own. No caller waits with a thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/result.h"
#include "http_client/http_client.h"

namespace quorate::http_client {

struct AsyncRequest {
  std::string url;
  std::vector<std::string> headers{};  // "Name: value".
  std::string body{};                  // The method is POST.
};

// Safe from any thread.
class AsyncClient {
 public:
  using Done = Callback<Result<Response>>;

  explicit AsyncClient(ClientOptions options);
  ~AsyncClient();
  AsyncClient(const AsyncClient&) = delete;
  AsyncClient& operator=(const AsyncClient&) = delete;

  // `done` runs on any thread, and must not block. Fails like HttpClient::Send(), but with kOutcomeUnknown in place of
  // kUnavailable if the request was sent.
  void Send(AsyncRequest request, Done done);
  // Fails all requests, also later ones. Blocks until their callbacks have run.
  void Stop();

 private:
  class Loop;

  const std::unique_ptr<Loop> loop_;
};

}  // namespace quorate::http_client
