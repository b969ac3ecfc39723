// Tells the node that answers a forwarded request who the client is, so that it authorizes the request like any other.
#pragma once

#include <string>
#include <string_view>

#include "access/access_table.h"
#include "base/result.h"

namespace quorate::http {

// A node of 0.4.0 sends the caller in this header below cluster version 3, when its ticket (kForwardedHeader) has none.
inline constexpr std::string_view kCallerHeader = "Quorate-Forwarded-Caller";

// Beside a valid ticket: the name under which the other node has admitted an anonymous client, in hexadecimal.
inline constexpr std::string_view kOriginHeader = "Quorate-Forwarded-Origin";
// The other node has no majority, so the credential may have been revoked. It counts only for stale reads.
inline constexpr std::string_view kUnconfirmedHeader = "Quorate-Forwarded-Unconfirmed";

// The value is JSON in ASCII. The reader skips members that it does not know.
std::string FormatCaller(const access::Caller& caller);
Result<access::Caller> ParseCaller(std::string_view text);

}  // namespace quorate::http
