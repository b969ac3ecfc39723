#include "http/common/request_id.h"

#include <algorithm>
#include <cstddef>

#include "base/text.h"

namespace quorate::http {
namespace {

bool IsPlainId(std::string_view text) {
  constexpr std::size_t kIdBytesMax = 200;
  return !text.empty() && text.size() <= kIdBytesMax && std::ranges::all_of(text, [](char c) {
    return c > ' ' && c <= '~' && c != '"' && c != '\\';
  });
}

// W3C Trace Context, 3.2: "VERSION-TRACE-PARENT-FLAGS".
std::string_view TraceIdOf(std::string_view traceparent) {
  constexpr std::size_t kTraceDigits = 32;
  const std::string_view version = TakeLine(traceparent, '-');
  const std::string_view trace = TakeLine(traceparent, '-');
  const bool is_valid = version.size() == 2 && trace.size() == kTraceDigits &&
                        trace.find_first_not_of("0123456789abcdef") == std::string_view::npos &&
                        trace.find_first_not_of('0') != std::string_view::npos;
  return is_valid ? trace : std::string_view();
}

}  // namespace

std::string GivenRequestId(std::string_view request_id, std::string_view traceparent) {
  return std::string(IsPlainId(request_id) ? request_id : TraceIdOf(traceparent));
}

}  // namespace quorate::http
