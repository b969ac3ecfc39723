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

// Blocks for ten seconds at most, or until `stopping`. Sets `retry_after` to the seconds of that header of the answer.
//   kUnavailable       no answer, or another than 2xx; the message says which
//   kInvalidArgument   the address may not be called
Status Send(const Delivery& delivery, const AllowedHosts& allowed, std::int64_t now_unix,
            const std::atomic<bool>& stopping, std::int64_t& retry_after);

// Seconds until the next attempt after `failures` earlier ones. `asked` is the receiver's Retry-After, or 0. Different
// `seed`s spread the attempts, so that a receiver that is back does not get those of all repositories at once.
std::int64_t PauseAfter(std::uint32_t failures, std::int64_t asked, std::size_t seed);

// Addresses that only this machine or its neighbours have. A webhook must not reach what trusts them.
bool IsNear(const sockaddr& address);

// The host in a URL. kInvalidArgument: it is no http:// or https:// URL.
Result<std::string> HostOf(const std::string& url);

}  // namespace quorate::hooks
