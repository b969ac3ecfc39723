// The token of a call: "Bearer v2.SIGNATURE.SECONDS", where the signature is an HMAC of the seconds. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::gitlab {

std::string MakeToken(std::string_view secret, std::int64_t now_unix);

//   kUnauthenticated    the header is missing or malformed
//   kPermissionDenied   no secret has signed it, or its time is more than 30 s off
Status CheckToken(std::string_view header, const std::vector<std::string>& secrets,
                  std::int64_t now_unix);

}  // namespace quorate::gitlab
