#include "gitlab/token.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/hmac.h"
#include "query/common/repo.h"

namespace quorate::gitlab {

std::string MakeToken(std::string_view secret, std::int64_t now_unix) {
  const std::string seconds = std::to_string(now_unix);
  return fmt::format("Bearer v2.{}.{}", HexEncode(HmacSha256(secret, seconds)), seconds);
}

Status CheckToken(std::string_view header, const std::vector<std::string>& secrets,
                  std::int64_t now_unix) {
  constexpr std::int64_t kSecondsOffMax = 30;
  const std::string scheme = absl::AsciiStrToLower(std::string(TakeLine(header, ' ')));
  const std::string_view version = TakeLine(header, '.');
  const std::optional<std::string> signature = HexDecode(TakeLine(header, '.'));
  if (scheme != "bearer" || !signature || header.empty()) {
    return Error(Code::kUnauthenticated, "authentication required");
  }
  const auto has_signed = [&](const std::string& secret) {
    const std::string right = HmacSha256(secret, header);
    return right.size() == signature->size() &&
           CRYPTO_memcmp(right.data(), signature->data(), right.size()) == 0;
  };
  if (version != "v2" || std::ranges::none_of(secrets, has_signed)) {
    return Error(Code::kPermissionDenied,
                 "permission denied: the token is not that of gitlab.token_file");
  }
  std::int64_t seconds = 0;
  std::from_chars(header.data(), header.data() + header.size(), seconds);
  if (seconds < now_unix - kSecondsOffMax || seconds > now_unix + kSecondsOffMax) {
    return Error(
        Code::kPermissionDenied,
        fmt::format("permission denied: the clocks of client and server differ by more than {} s",
                    kSecondsOffMax));
  }
  return Ok();
}

}  // namespace quorate::gitlab
