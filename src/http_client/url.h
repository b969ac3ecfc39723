// The parts of URLs, as HttpClient reads them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/result.h"

namespace quorate::http_client {

// Where a request to `url` goes. An IPv6 address has no brackets, and an IPv4 address has its usual form, however the
// URL spells it. kInvalidArgument: it is no http:// or https:// URL.
Result<HostPort> EndpointOf(const std::string& url);

struct HttpUrl {
  std::string scheme;
  std::string authority;  // The host, with the port if the URL names one.
  std::string path;       // The path has no final slash, so it may be empty.
};
// Returns empty parts if `url` is no http:// or https:// URL.
HttpUrl SplitHttpUrl(const std::string& url);

// Whether both have the same protocol, host and port.
bool HaveOneOrigin(const std::string& url, const std::string& other);

// Whether it has a user or a password.
bool HasCredential(const std::string& url);

// What HideCredential() puts in place of a user and password.
inline constexpr std::string_view kHiddenCredential = "…@";
// What it puts in place of a query.
inline constexpr std::string_view kHiddenQuery = "?…";
// For listings: changes nothing else. A user name or any part of a query may be a token. Also takes a malformed URL.
std::string HideCredential(const std::string& url);

// For messages: without user, password, query and fragment, and with quotes percent-encoded. Nothing: it is
// no http:// or https:// URL, or has more than 1,000 bytes.
std::optional<std::string> PublicUrl(const std::string& url);

}  // namespace quorate::http_client
