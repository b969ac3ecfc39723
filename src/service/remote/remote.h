// Remote: a repository on another Git server, and how a `git` process reaches it. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/result.h"

namespace quorate::service {

struct Remote {
  // http://, https://, git:// or any of Git's spellings for SSH. For HTTP it may contain USER:PASSWORD.
  std::string url;
  std::string authorization{};  // The value of that HTTP header. A user in `url` takes its place.
  std::string resolved_address{};  // The IP address to use for the host. Empty: ask DNS.
  std::string ssh_key{};           // The contents of the files.
  std::string known_hosts{};       // Empty: the files of the machine count.
};

// SSH expects these files in the working directory.
inline constexpr std::string_view kSshKeyFile = "key";
inline constexpr std::string_view kKnownHostsFile = "known_hosts";

struct RemoteAccess {
  using Config = std::vector<std::pair<std::string, std::string>>;

  std::string url{};  // Has no credentials, so it may be an argument.
  // Pass both in the environment, which other accounts cannot read.
  Config config{};
  std::vector<std::string> environment{};
  std::vector<std::string> secrets{};  // What no message may repeat.

  // For other programs than Git.
  std::string scheme{};  // "http", "https", "git" or "ssh".
  HostPort endpoint{};
  std::string user_info{};    // As the URL had it.
  std::string path{};         // For SSH without percent-encoding, like the user.
  std::string ssh_command{};  // For a shell, without port and host.
  std::string ssh_user{};
};

// kInvalidArgument: a field is malformed, or the URL has another protocol. The message quotes no field.
Result<RemoteAccess> AccessOf(const Remote& remote);

// Compares the protocol, the host and the port.
bool IsSameServer(const RemoteAccess& a, const RemoteAccess& b);

}  // namespace quorate::service
