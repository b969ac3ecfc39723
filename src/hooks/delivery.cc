#include "hooks/delivery.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/hmac.h"
#include "http_client/certificate_faults.h"
#include "http_client/local_addresses.h"
#include "http_client/url.h"

namespace quorate::hooks {
namespace {

constexpr std::chrono::seconds kDeliveryTimeout(10);

std::vector<std::string> HeadersOf(const Delivery& delivery, std::int64_t now_unix) {
  std::vector<std::string> headers = {
      "Content-Type: application/json",   "Expect:",
      "X-GitHub-Event: " + delivery.kind, "X-GitHub-Delivery: " + delivery.id,
      "webhook-id: " + delivery.id,       fmt::format("webhook-timestamp: {}", now_unix)};
  if (!delivery.secret.empty()) {
    const std::string stamped = fmt::format("{}.{}.{}", delivery.id, now_unix, delivery.body);
    headers.push_back("X-Hub-Signature: sha1=" +
                      HexEncode(HmacSha1(delivery.secret, delivery.body)));
    headers.push_back("X-Hub-Signature-256: sha256=" +
                      HexEncode(HmacSha256(delivery.secret, delivery.body)));
    headers.push_back("webhook-signature: v1," +
                      Base64Encode(HmacSha256(delivery.secret, stamped)));
  }
  if (!delivery.authorization.empty()) {
    headers.push_back("Authorization: " + delivery.authorization);
  }
  return headers;
}

}  // namespace

std::int64_t PauseAfter(std::uint32_t failures, std::int64_t asked, std::size_t seed) {
  constexpr std::array<std::int64_t, 5> kPauses = {5, 30, 120, 600, 1800};
  constexpr std::int64_t kAskedMax = 86'400;
  static_assert(kAskedMax + kAskedMax / 5 == kPauseSecondsMax);
  const std::int64_t pause =
      std::clamp(asked, kPauses.at(std::min<std::size_t>(failures, kPauses.size() - 1)), kAskedMax);
  return pause + static_cast<std::int64_t>(seed % static_cast<std::size_t>(pause / 5 + 1));
}

Result<std::string> HostOf(const std::string& url) {
  const std::string host = QUORATE_TRY(http_client::EndpointOf(url)).host;
  return !host.contains(':') ? host : "[" + host + "]";
}

Result<http_client::Response> Send(const Delivery& delivery, const AllowedHosts& allowed,
                                   std::int64_t now_unix, const std::atomic<bool>& stopping) {
  const std::string host = QUORATE_TRY(HostOf(delivery.url));
  if (!delivery.authorization.empty() && !delivery.proxy.empty() &&
      !delivery.url.starts_with("https://")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the proxy could read the Authorization header; give the webhook an "
                             "https:// URL, or add {} to [webhooks] no_proxy",
                             host));
  }
  http_client::ClientOptions options{
      .timeout = kDeliveryTimeout, .drop_body = true, .proxy = delivery.proxy};
  if (delivery.proxy.empty() && !IsAllowed(delivery.url, allowed)) {
    // Read for each request, because interfaces come and go.
    std::vector<std::string> own = QUORATE_TRY(http_client::OwnAddresses());
    options.may_connect = [own = std::move(own)](std::string_view address) {
      return !http_client::IsLocal(address, own);
    };
  }
  Result<http_client::Response> response =
      http_client::HttpClient(std::move(options))
          .Send({.method = "POST",
                 .url = delivery.url,
                 .headers = HeadersOf(delivery, now_unix),
                 .body = delivery.body,
                 .cancelled = [&stopping] { return stopping.load(); }});
  if (!response && response.error().code() == Code::kPermissionDenied) {
    return Error(Code::kInvalidArgument, NotAllowedMessage(host));
  }
  if (!response) {
    return Error(
        response.error().code(),
        http_client::WithCertificateRemedy(response.error().message(), http_client::kTrustOnNodes));
  }
  return response;
}

}  // namespace quorate::hooks
