#include "cli/import/address.h"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace quorate::cli {

namespace {

// Where the '@' after the credential is. People paste passwords with a slash: what precedes that is no HOST:PORT.
std::size_t FindEndOfCredential(std::string_view url, std::size_t begin) {
  const std::string_view authority = url.substr(0, url.find('/', begin));
  const std::size_t at = authority.rfind('@');
  const std::size_t colon = authority.find(':', begin);
  const bool is_cut =
      at == std::string_view::npos && colon != std::string_view::npos && authority[begin] != '[' &&
      (colon + 1 == authority.size() ||
       authority.find_first_not_of("0123456789", colon + 1) != std::string_view::npos);
  return is_cut ? url.rfind('@') : at;
}

}  // namespace

SourceAddress SourceAddress::Parse(std::string_view given) {
  constexpr std::string_view kFile = "file://";
  if (given.starts_with(kFile)) {
    return {.text = PercentDecoded(given.substr(kFile.size())), .is_path = true};
  }
  SourceAddress address{.text = std::string(given), .is_path = given.find(':') >= given.find('/')};
  const std::size_t scheme = given.find("://");
  if (address.is_path || scheme == std::string_view::npos) {
    return address;
  }
  const std::size_t begin = scheme + 3;
  const std::size_t at = FindEndOfCredential(given, begin);
  if (at == std::string_view::npos) {
    return address;
  }
  const std::string_view credential = given.substr(begin, at - begin);
  const std::size_t colon = credential.find(':');
  // SSH needs its user in the URL. A password is a secret also after a mistyped scheme.
  if (!address.is_http() && colon == std::string_view::npos) {
    return address;
  }
  address.user = PercentDecoded(credential.substr(0, colon));
  address.password =
      colon == std::string_view::npos ? "" : PercentDecoded(credential.substr(colon + 1));
  address.text.erase(begin, at + 1 - begin);
  return address;
}

std::string PercentDecoded(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const std::optional<std::string> byte =
        text.front() == '%' && text.size() >= 3 ? HexDecode(text.substr(1, 2)) : std::nullopt;
    decoded += byte ? byte->front() : text.front();
    text.remove_prefix(byte ? 3 : 1);
  }
  return decoded;
}

}  // namespace quorate::cli
