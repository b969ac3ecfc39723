// Sends one webhook.
#pragma once

#include <sys/socket.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::hooks {

struct Delivery {
  std::string url;
  std::string secret;  // Empty: without signatures.
  std::string id;      // The same in every attempt.
  std::string body;    // JSON
};

// Hosts that may be called although they are on this machine or on its link.
using AllowedHosts = std::vector<std::string>;

// Blocks for ten seconds at most, or until `stopping`.
//   kUnavailable       no answer, or another than 2xx; the message says which
//   kInvalidArgument   the address may not be called
Status Send(const Delivery& delivery, const AllowedHosts& allowed, std::int64_t now_unix,
            const std::atomic<bool>& stopping);

// Addresses that only this machine or its neighbours have. A webhook must not reach what trusts them.
bool IsNear(const sockaddr& address);

// The host in a URL. kInvalidArgument: it is no http:// or https:// URL.
Result<std::string> HostOf(const std::string& url);

// HMAC-SHA256
std::string Sign(std::string_view secret, std::string_view text);

}  // namespace quorate::hooks
