#include "oidc/fetch.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "http_client/http_client.h"

namespace quorate::oidc {

Result<http_client::Response> Send(http_client::Request request, const std::string& ca_file,
                                   bool on_loopback, const std::stop_token& cancelled) {
  request.cancelled = [&cancelled] { return cancelled.stop_requested(); };
  http_client::HttpClient client({.timeout = std::chrono::seconds(30),
                                  .body_bytes_max = 1 << 20,
                                  .https_only = !on_loopback,
                                  .ca_file = ca_file,
                                  .use_proxy = !on_loopback});
  Result<http_client::Response> response = client.Send(request);
  if (!response) {
    return Error(Code::kUnavailable,
                 fmt::format("{}: {}", request.url, response.error().message()));
  }
  return response;
}

Result<std::string> BodyOf(const std::string& url, Result<http_client::Response> response) {
  constexpr int kGood = 200;
  if (!response) {
    return std::move(response).error();
  }
  if (response->status != kGood) {
    return Error(Code::kUnavailable, fmt::format("{}: HTTP {}", url, response->status));
  }
  return std::move(response->body);
}

Result<std::string> Fetch(const std::string& url, const std::string& ca_file,
                          const std::stop_token& cancelled) {
  return BodyOf(url, Send({.url = url}, ca_file, /*on_loopback=*/false, cancelled));
}

}  // namespace quorate::oidc
