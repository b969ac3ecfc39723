#include "http/common/server_url.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "http/transport/uri.h"

namespace quorate::http {

std::string RequestedUrl(const HttpOptions& options, const RequestHead& head) {
  const std::string_view schemes = head.Find("x-forwarded-proto");  // Each proxy may add one.
  const bool secure = !options.certificate.empty() ||
                      EqualsIgnoringCase(schemes.substr(0, schemes.find(',')), "https");
  const std::string_view prefix = head.Find("x-forwarded-prefix");
  return fmt::format("{}://{}{}", secure ? "https" : "http", head.Find("host"),
                     prefix.substr(0, prefix.find_last_not_of('/') + 1));
}

}  // namespace quorate::http
