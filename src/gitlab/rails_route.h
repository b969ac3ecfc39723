// How a request reaches GitLab's internal API, and how it proves its right. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "gitlab/options.h"
#include "http_client/http_client.h"

namespace quorate::gitlab {

struct RailsRoute {
  http_client::ClientOptions client;
  std::string base;  // Ends with "/api/v4/internal/".
};
// kInvalidArgument: the URL is malformed.
Result<RailsRoute> RouteTo(const RailsOptions& options);

// A JSON Web Token that holds for a minute, as a header line.
std::string SignatureHeader(std::string_view secret, std::int64_t now_unix);

}  // namespace quorate::gitlab
