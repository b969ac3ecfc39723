// The id that names a request in its answer, in the log of each node, and in its events.
#pragma once

#include <string>
#include <string_view>

namespace quorate::http {

inline constexpr std::string_view kRequestIdHeader = "X-Request-Id";

// Takes the values of X-Request-Id and traceparent. Returns the first, or else the trace id of the
// second, or "" if neither is well-formed. The result is safe in a header and in the log.
std::string GivenRequestId(std::string_view request_id, std::string_view traceparent);

}  // namespace quorate::http
