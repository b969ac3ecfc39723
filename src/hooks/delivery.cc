#include "hooks/delivery.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <openssl/evp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/bytes.h"
#include "base/hmac.h"

namespace quorate::hooks {
namespace {

constexpr long kPatienceSeconds = 10;

std::string Base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                   reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

struct Attempt {
  bool may_be_near;
  bool refused = false;
  const std::atomic<bool>& stopping;
};

// curl's CURLOPT_OPENSOCKETFUNCTION. It sees the address after the name was looked up, so no name can lead
// to another one.
curl_socket_t OpenSocket(void* context, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto& attempt = *static_cast<Attempt*>(context);
  if (!attempt.may_be_near && IsNear(address->addr)) {
    attempt.refused = true;
    return CURL_SOCKET_BAD;
  }
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

// curl's CURLOPT_XFERINFOFUNCTION. Another result than 0 ends the transfer.
int Continue(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<Attempt*>(context)->stopping.load() ? 1 : 0;
}

std::size_t DropBody(const char* /*bytes*/, std::size_t one, std::size_t size, void* /*context*/) {
  return one * size;
}

}  // namespace

bool IsNear(const sockaddr& address) {
  if (address.sa_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(address);
    const std::uint32_t ip = ntohl(v4.sin_addr.s_addr);
    return ip >> 24U == 127 || ip >> 24U == 0 || ip >> 16U == 0xA9FE || ip >> 28U >= 0xE;
  }
  if (address.sa_family != AF_INET6) {
    return true;
  }
  const in6_addr& v6 = reinterpret_cast<const sockaddr_in6&>(address).sin6_addr;
  if (IN6_IS_ADDR_V4MAPPED(&v6)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    std::copy_n(v6.s6_addr + 12, 4, reinterpret_cast<unsigned char*>(&v4.sin_addr));
    return IsNear(reinterpret_cast<const sockaddr&>(v4));
  }
  return IN6_IS_ADDR_LOOPBACK(&v6) || IN6_IS_ADDR_LINKLOCAL(&v6) || IN6_IS_ADDR_UNSPECIFIED(&v6) ||
         IN6_IS_ADDR_MULTICAST(&v6);
}

std::int64_t PauseAfter(std::uint32_t failures, std::int64_t asked, std::size_t seed) {
  constexpr std::array<std::int64_t, 5> kPauses = {5, 30, 120, 600, 1800};
  constexpr std::int64_t kAskedMax = 86'400;
  const std::int64_t pause =
      std::clamp(asked, kPauses.at(std::min<std::size_t>(failures, kPauses.size() - 1)), kAskedMax);
  return pause + static_cast<std::int64_t>(seed % static_cast<std::size_t>(pause / 5 + 1));
}

Result<std::string> HostOf(const std::string& url) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
  char* host = nullptr;
  const bool good = (url.starts_with("http://") || url.starts_with("https://")) &&
                    curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK &&
                    curl_url_get(parsed.get(), CURLUPART_HOST, &host, 0) == CURLUE_OK;
  const std::unique_ptr<char, void (*)(void*)> owned(host, curl_free);
  if (!good) {
    return Error(Code::kInvalidArgument, fmt::format("'{}' is no http:// or https:// URL", url));
  }
  return std::string(host);
}

Status Send(const Delivery& delivery, const AllowedHosts& allowed, std::int64_t now_unix,
            const std::atomic<bool>& stopping, std::int64_t& retry_after) {
  const std::string host = QUORATE_TRY(HostOf(delivery.url));
  Attempt attempt{.may_be_near = std::ranges::find(allowed, host) != allowed.end(),
                  .stopping = stopping};
  const std::unique_ptr<CURL, void (*)(CURL*)> curl(curl_easy_init(), curl_easy_cleanup);
  const auto set = [&curl](CURLoption option, auto value) {
    curl_easy_setopt(curl.get(), option, value);
  };
  curl_slist* headers = nullptr;
  const auto add = [&headers](const std::string& header) {
    headers = curl_slist_append(headers, header.c_str());
  };
  add("Content-Type: application/json");
  add("Expect:");
  add("X-GitHub-Event: push");
  add("X-GitHub-Delivery: " + delivery.id);
  add("webhook-id: " + delivery.id);
  add(fmt::format("webhook-timestamp: {}", now_unix));
  if (!delivery.secret.empty()) {
    add("X-Hub-Signature-256: sha256=" + HexEncode(HmacSha256(delivery.secret, delivery.body)));
    add("webhook-signature: v1," +
        Base64(HmacSha256(delivery.secret,
                          fmt::format("{}.{}.{}", delivery.id, now_unix, delivery.body))));
  }
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> owned(headers, curl_slist_free_all);
  std::array<char, CURL_ERROR_SIZE> reason{};
  set(CURLOPT_URL, delivery.url.c_str());
  set(CURLOPT_HTTPHEADER, headers);
  set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(delivery.body.size()));
  set(CURLOPT_POSTFIELDS, delivery.body.data());
  set(CURLOPT_USERAGENT, "quorate");
  set(CURLOPT_FOLLOWLOCATION, 0L);
  set(CURLOPT_TIMEOUT, kPatienceSeconds);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_PROXY, "");  // A proxy would look up the name itself.
  set(CURLOPT_OPENSOCKETFUNCTION, OpenSocket);
  set(CURLOPT_OPENSOCKETDATA, static_cast<void*>(&attempt));
  set(CURLOPT_XFERINFOFUNCTION, Continue);
  set(CURLOPT_XFERINFODATA, static_cast<void*>(&attempt));
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_WRITEFUNCTION, DropBody);
  set(CURLOPT_ERRORBUFFER, reason.data());
  const CURLcode done = curl_easy_perform(curl.get());
  if (attempt.refused) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("{} is an address of this machine or its link; [webhooks] allow in the "
                    "configuration permits it",
                    host));
  }
  if (done != CURLE_OK) {
    return Error(Code::kUnavailable, reason[0] != '\0' ? reason.data() : curl_easy_strerror(done));
  }
  curl_off_t seconds = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RETRY_AFTER, &seconds);
  retry_after = seconds;
  long status = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
  return status / 100 == 2
             ? Ok()
             : Status(Error(Code::kUnavailable, fmt::format("it answered with status {}", status)));
}

}  // namespace quorate::hooks
