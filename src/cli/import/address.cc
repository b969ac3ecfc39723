#include "cli/import/address.h"

#include <cstddef>
#include <string>
#include <string_view>

#include "base/percent.h"
#include "git/remote_url.h"

namespace quorate::cli {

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
  const git::RemoteUrl url = git::ParseRemoteUrl(given);
  // People paste passwords with a slash. The text before that slash is no HOST:PORT, and the last '@' ends the password.
  const bool is_cut = url.user_info.empty() && !url.port && !url.authority.starts_with('[') &&
                      url.authority.contains(':');
  const std::size_t at = is_cut ? given.rfind('@') : begin + url.user_info.size();
  if (at == std::string_view::npos || at <= begin) {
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
