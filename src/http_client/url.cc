#include "http_client/url.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/percent.h"

namespace quorate::http_client {
namespace {

using ParsedUrl = std::unique_ptr<CURLU, void (*)(CURLU*)>;

// Null: it is no http:// or https:// URL.
ParsedUrl ParseUrl(const std::string& url) {
  ParsedUrl parsed(curl_url(), curl_url_cleanup);
  if (!(url.starts_with("http://") || url.starts_with("https://")) || url.contains('\0') ||
      curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) {
    parsed.reset();
  }
  return parsed;
}

// Empty if the URL lacks it.
std::string PartOf(CURLU* url, CURLUPart part, unsigned flags = CURLU_DEFAULT_PORT) {
  char* text = nullptr;
  curl_url_get(url, part, &text, flags);
  const std::unique_ptr<char, void (*)(void*)> owned(text, curl_free);
  return text == nullptr ? "" : text;
}

std::string HideQuery(const std::string& url) {
  const std::size_t mark = url.find('?');
  return mark == std::string::npos ? url : url.substr(0, mark).append(kHiddenQuery);
}

}  // namespace

Result<HostPort> EndpointOf(const std::string& url) {
  if (const ParsedUrl parsed = ParseUrl(url)) {
    Result<HostPort> endpoint = ParseHostPort(PartOf(parsed.get(), CURLUPART_HOST) + ":" +
                                              PartOf(parsed.get(), CURLUPART_PORT));
    if (endpoint) {
      return endpoint;
    }
  }
  // The fault may be in the hidden part.
  const std::string shown = HideCredential(url);
  const std::string_view advice =
      shown == HideQuery(url)
          ? ""
          : "; percent-encode its user and password, such as %40 for @ and %2F for /";
  return Error(Code::kInvalidArgument,
               fmt::format("'{}' is not an http:// or https:// URL{}", shown, advice));
}

HttpUrl SplitHttpUrl(const std::string& url) {
  const ParsedUrl parsed = ParseUrl(url);
  if (!parsed) {
    return {};
  }
  const std::string port = PartOf(parsed.get(), CURLUPART_PORT, 0);
  const std::string path = PartOf(parsed.get(), CURLUPART_PATH);
  return {.scheme = PartOf(parsed.get(), CURLUPART_SCHEME),
          .authority = PartOf(parsed.get(), CURLUPART_HOST) + (port.empty() ? "" : ":") + port,
          .path = path.substr(0, path.find_last_not_of('/') + 1)};
}

bool HaveOneOrigin(const std::string& url, const std::string& other) {
  const Result<HostPort> a = EndpointOf(url);
  const Result<HostPort> b = EndpointOf(other);
  const auto lower = [](unsigned char c) { return std::tolower(c); };
  return a && b && url.starts_with("https:") == other.starts_with("https:") && a->port == b->port &&
         std::ranges::equal(a->host, b->host, {}, lower, lower);
}

bool HasCredential(const std::string& url) {
  const ParsedUrl parsed = ParseUrl(url);
  return parsed && !(PartOf(parsed.get(), CURLUPART_USER).empty() &&
                     PartOf(parsed.get(), CURLUPART_PASSWORD).empty());
}

std::string HideCredential(const std::string& url) {
  const std::size_t slashes = url.find("://");
  const std::size_t begin =
      slashes == std::string::npos ? 0 : url.find_first_not_of('/', slashes + 1);
  // The password of a malformed URL may have any character.
  const std::size_t end = ParseUrl(url) ? url.find_first_of("/?#", begin) : std::string::npos;
  const std::size_t at = url.rfind('@', end);
  if (at == std::string::npos || at < begin) {
    return HideQuery(url);
  }
  // After a "?", the "@" may end a password or be part of a query.
  const std::string rest = url.find('?') < at ? "" : HideQuery(url.substr(at + 1));
  return fmt::format("{}{}{}", url.substr(0, begin), kHiddenCredential, rest);
}

std::optional<std::string> PublicUrl(const std::string& url) {
  constexpr std::size_t kBytesMax = 1000;
  const ParsedUrl parsed = ParseUrl(url);
  if (!parsed) {
    return std::nullopt;
  }
  for (const CURLUPart part : {CURLUPART_USER, CURLUPART_PASSWORD, CURLUPART_OPTIONS,
                               CURLUPART_QUERY, CURLUPART_FRAGMENT}) {
    curl_url_set(parsed.get(), part, nullptr, 0);
  }
  std::string shown = PercentEncode(PartOf(parsed.get(), CURLUPART_URL, 0), "%:/[]@!$&()*+,;=");
  return shown.empty() || shown.size() > kBytesMax ? std::nullopt : std::optional(std::move(shown));
}

}  // namespace quorate::http_client
