// Which URLs a webhook may have. Pure: nothing here resolves a name.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace quorate::hooks {

// `[webhooks] allow`: each entry is HOST, for all its ports, or HOST:PORT.
using AllowedHosts = std::vector<std::string>;

inline constexpr std::size_t kUrlBytesMax = 8192;

// Whether an entry names the host and port of `url`.
bool IsAllowed(const std::string& url, const AllowedHosts& allowed);

// kInvalidArgument: no configuration can make a request to `url` succeed.
Status CheckWebhookUrl(const std::string& url);

// Returns a warning if `url` names a loopback or link-local address that `allowed` lacks. That is not an error, because the
// events wait until the configuration permits it.
std::optional<std::string> WarningFor(const std::string& url, const AllowedHosts& allowed);

// Why a host is not called, for people.
std::string NotAllowedMessage(const std::string& host);

}  // namespace quorate::hooks
