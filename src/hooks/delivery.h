// Sends one webhook.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "hooks/allowed_hosts.h"
#include "http_client/http_client.h"

namespace quorate::hooks {

struct Delivery {
  std::string url{};
  std::string secret{};         // Empty: without signatures.
  std::string id;               // The same in every attempt.
  std::string body;             // JSON
  std::string proxy{};          // Empty: the node connects by itself.
  std::string authorization{};  // The value of that header. Empty: none.
  std::string kind = "push";    // The value of X-GitHub-Event.
};

// Returns the answer, whatever its status. Blocks for ten seconds at most, or until `stopping`.
//   kUnavailable       no answer
//   kInvalidArgument   the address may not be called, or the proxy could read `authorization`
Result<http_client::Response> Send(const Delivery& delivery, const AllowedHosts& allowed,
                                   std::int64_t now_unix, const std::atomic<bool>& stopping);

using SendDelivery = std::function<decltype(Send)>;

// Seconds until the next attempt after `failures` earlier ones. `asked` is the receiver's Retry-After, or 0. Different
// `seed`s spread the attempts, so that a receiver that is back does not get those of all repositories at once.
std::int64_t PauseAfter(std::uint32_t failures, std::int64_t asked, std::size_t seed);
inline constexpr std::int64_t kPauseSecondsMax = 103'680;  // Of its results.

// The host in a URL. kInvalidArgument: it is no http:// or https:// URL.
Result<std::string> HostOf(const std::string& url);

}  // namespace quorate::hooks
