// Parses the address of a remote repository as Git does: a URL, or HOST:PATH for SSH. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::git {

// The views point into the parsed text.
struct RemoteUrl {
  std::string scheme{};          // In lower case, and empty for HOST:PATH.
  std::string_view authority{};  // The text of the next three parts.
  std::string_view user_info{};
  std::string_view host{};  // Without brackets.
  std::optional<std::uint16_t> port{};
  std::string_view path{};  // With the character that separates it from the host.

  bool is_ssh() const { return scheme.empty() || scheme == "ssh"; }
};

// The result has no host and no port for a local path, for NAME::ADDRESS of a helper program, and if either is malformed.
RemoteUrl ParseRemoteUrl(std::string_view text);

// Returns whether `text` is one address of IPv4 or IPv6, without brackets.
bool IsIpAddress(std::string_view text);

}  // namespace quorate::git
