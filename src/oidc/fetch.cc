#include "oidc/fetch.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "http_client/http_client.h"

namespace quorate::oidc {

Result<std::string> Fetch(const std::string& url, const std::string& ca_file) {
  constexpr int kGood = 200;
  http_client::HttpClient client({.timeout = std::chrono::seconds(5),
                                  .body_bytes_max = 1 << 20,
                                  .https_only = true,
                                  .ca_file = ca_file,
                                  .use_proxy = true});
  Result<http_client::Response> response = client.Send({.url = url});
  if (!response) {
    return Error(Code::kUnavailable, fmt::format("{}: {}", url, response.error().message()));
  }
  if (response->status != kGood) {
    return Error(Code::kUnavailable, fmt::format("{}: HTTP {}", url, response->status));
  }
  return std::move(response->body);
}

}  // namespace quorate::oidc
