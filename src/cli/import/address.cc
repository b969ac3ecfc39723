#include "cli/import/address.h"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/percent.h"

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
    return {.text = PercentDecodeLeniently(given.substr(kFile.size())), .is_path = true};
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
  address.user = PercentDecodeLeniently(credential.substr(0, colon));
  address.password =
      colon == std::string_view::npos ? "" : PercentDecodeLeniently(credential.substr(colon + 1));
  address.text.erase(begin, at + 1 - begin);
  return address;
}

}  // namespace quorate::cli
