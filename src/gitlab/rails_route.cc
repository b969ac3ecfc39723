#include "gitlab/rails_route.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/hmac.h"
#include "base/percent.h"
#include "git/object/parsed_object.h"
#include "http_client/url.h"
#include "query/common/repo.h"

namespace quorate::gitlab {

Result<RailsRoute> RouteTo(const RailsOptions& options) {
  RailsRoute route{
      .client = {.timeout = options.timeout, .connect_timeout = std::chrono::seconds(10)},
      .base = options.url};
  if (std::string_view rest = options.url; git::TakePrefix(rest, "http+unix://")) {
    route.client.unix_socket = PercentDecodeLeniently(TakeLine(rest, '/'));
    route.base = route.client.unix_socket.empty() ? "" : fmt::format("http://localhost/{}", rest);
  }
  if (!http_client::EndpointOf(route.base)) {
    return Error(
        Code::kInvalidArgument,
        "gitlab.url must be like https://gitlab.example.org, or http+unix://%2Fpath%2Fof%2Fsocket");
  }
  route.base.erase(route.base.find_last_not_of('/') + 1);
  route.base += "/api/v4/internal/";
  return route;
}

std::string SignatureHeader(std::string_view secret, std::int64_t now_unix) {
  constexpr std::int64_t kSeconds = 60;
  const std::string text =
      absl::WebSafeBase64Escape(R"({"alg":"HS256","typ":"JWT"})") + "." +
      absl::WebSafeBase64Escape(fmt::format(R"({{"iss":"gitlab-shell","exp":{},"iat":{}}})",
                                            now_unix + kSeconds, now_unix));
  return fmt::format("Gitlab-Shell-Api-Request: {}.{}", text,
                     absl::WebSafeBase64Escape(HmacSha256(secret, text)));
}

}  // namespace quorate::gitlab
