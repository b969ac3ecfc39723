#include "http_client/url.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <memory>

namespace quorate::http_client {
namespace {

// Empty if the URL lacks it.
std::string PartOf(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  curl_url_get(url, part, &text, CURLU_DEFAULT_PORT);
  const std::unique_ptr<char, void (*)(void*)> owned(text, curl_free);
  return text == nullptr ? "" : text;
}

}  // namespace

Result<HostPort> EndpointOf(const std::string& url) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
  if ((url.starts_with("http://") || url.starts_with("https://")) &&
      url.find('\0') == std::string::npos &&
      curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK) {
    Result<HostPort> endpoint = ParseHostPort(PartOf(parsed.get(), CURLUPART_HOST) + ":" +
                                              PartOf(parsed.get(), CURLUPART_PORT));
    if (endpoint) {
      return endpoint;
    }
  }
  return Error(Code::kInvalidArgument, fmt::format("'{}' is not an http:// or https:// URL", url));
}

}  // namespace quorate::http_client
