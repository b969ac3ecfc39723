#include "service/remote/remote.h"

#include <fmt/format.h>
#include <strings.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/percent.h"
#include "git/remote_url.h"

namespace quorate::service {
namespace {

using git::RemoteUrl;

constexpr std::uint16_t kSshPort = 22;

std::string Bracketed(std::string_view host) {
  return !host.contains(':') ? std::string(host) : fmt::format("[{}]", host);
}

HostPort EndpointOfRemote(const RemoteUrl& parts) {
  const std::uint16_t usual = parts.scheme == "http"    ? 80
                              : parts.scheme == "https" ? 443
                              : parts.scheme == "git"   ? 9418
                                                        : kSshPort;
  return {.host = std::string(parts.host), .port = parts.port.value_or(usual)};
}

std::string HostAndPort(const RemoteUrl& parts, std::string_view name) {
  if (!parts.port) {
    return Bracketed(name);
  }
  return parts.scheme.empty() ? fmt::format("[{}:{}]", name, *parts.port)
                              : fmt::format("{}:{}", Bracketed(name), *parts.port);
}

Error BadRemote(std::string_view what) {
  return Error(Code::kInvalidArgument, fmt::format("the remote's {}", what));
}

bool HasControlByte(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return std::iscntrl(c) != 0; });
}

RemoteAccess OverHttp(const Remote& remote, const RemoteUrl& parts) {
  RemoteAccess access{
      .url = fmt::format("{}://{}{}", parts.scheme, HostAndPort(parts, parts.host), parts.path),
      .config = {{"http.followRedirects", "false"}}};
  std::string authorization = remote.authorization;
  if (!parts.user_info.empty()) {
    const std::size_t colon = parts.user_info.find(':');
    const bool has_password = colon != std::string_view::npos;
    authorization = "Basic " + Base64Encode(PercentDecodeLeniently(parts.user_info) +
                                            (has_password ? "" : ":"));
    // A user without a password is a token.
    access.secrets.push_back(
        PercentDecodeLeniently(parts.user_info.substr(has_password ? colon + 1 : 0)));
  }
  if (const std::size_t query = parts.path.find('?');
      query != std::string_view::npos && query + 1 < parts.path.size()) {
    access.secrets.emplace_back(parts.path.substr(query + 1));  // It may have a token.
  }
  if (!authorization.empty()) {
    access.config.emplace_back("http.extraHeader", "Authorization: " + authorization);
    access.secrets.insert(access.secrets.begin(),
                          authorization.substr(authorization.find(' ') + 1));
  }
  if (!remote.resolved_address.empty()) {
    // The wildcard also holds for a host that libcurl spells differently.
    access.config.emplace_back(
        "http.curloptResolve",
        fmt::format("*:{}:{}", EndpointOfRemote(parts).port, Bracketed(remote.resolved_address)));
  }
  return access;
}

RemoteAccess OverGit(const Remote& remote, const RemoteUrl& parts) {
  const std::string_view host =
      remote.resolved_address.empty() ? parts.host : remote.resolved_address;
  return {.url = fmt::format("git://{}{}", HostAndPort(parts, host), parts.path),
          .environment = {"GIT_OVERRIDE_VIRTUAL_HOST=" + HostAndPort(parts, parts.host)}};
}

// The name under which known_hosts lists the server.
std::string HostKeyName(const RemoteUrl& parts) {
  const auto [name, port] = EndpointOfRemote(parts);
  return port == kSshPort ? name : fmt::format("[{}]:{}", name, port);
}

// Directory services have names such as ann@example.org and CORP\ann. Neither Git nor `ssh` finds a host or an option in one.
bool IsSshUser(std::string_view name) {
  return !name.starts_with('-') && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c >= 0x80 ||
           std::string_view("._-+@\\$=,~").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

// It offers only the given key, and never one of the node's own account.
Result<RemoteAccess> OverSsh(const Remote& remote, const RemoteUrl& parts) {
  const std::string_view user = parts.user_info.substr(0, parts.user_info.find(':'));
  // Git decodes a URL before it splits it, but leaves HOST:PATH as it is.
  const auto decoded = [&parts](std::string_view text) {
    return parts.scheme.empty() ? std::string(text) : PercentDecodeLeniently(text);
  };
  if (!IsSshUser(decoded(user))) {
    return BadRemote("URL has a malformed user");
  }
  const std::string path = decoded(parts.path.substr(parts.scheme.empty() ? 1 : 0));
  // Git takes what follows "@[" for the host, wherever it stands.
  if (HasControlByte(path) || path.contains("@[")) {
    return BadRemote("URL has a control character or @[ in its path");
  }
  std::string command = fmt::format(
      "ssh -F /dev/null -oBatchMode=yes -oLogLevel=ERROR -oStrictHostKeyChecking=yes "
      "-oCheckHostIP=no -oUpdateHostKeys=no -oServerAliveInterval=60 -oIdentitiesOnly=yes "
      "-oIdentityFile={}",
      remote.ssh_key.empty() ? "none" : kSshKeyFile);
  if (!remote.known_hosts.empty()) {
    command += fmt::format(" -oUserKnownHostsFile={}", kKnownHostsFile);
  }
  if (!remote.resolved_address.empty()) {
    command += fmt::format(" -oHostName={} '-oHostKeyAlias={}'", remote.resolved_address,
                           HostKeyName(parts));
  }
  return RemoteAccess{
      .url = fmt::format("{}{}{}{}{}", parts.scheme.empty() ? "" : "ssh://", user,
                         user.empty() ? "" : "@", HostAndPort(parts, parts.host), parts.path),
      .environment = {"GIT_SSH_COMMAND=" + command, "GIT_SSH_VARIANT=ssh"},
      .path = path,
      .ssh_command = command,
      .ssh_user = decoded(user)};
}

Result<RemoteAccess> OverItsProtocol(const Remote& remote, const RemoteUrl& parts) {
  if (HasControlByte(remote.authorization)) {
    return BadRemote("authorization has a control character");
  }
  if (!remote.resolved_address.empty() && !git::IsIpAddress(remote.resolved_address)) {
    return BadRemote("resolved address is not an IP address");
  }
  if (parts.scheme == "http" || parts.scheme == "https") {
    return OverHttp(remote, parts);
  }
  if (parts.scheme == "git") {
    return OverGit(remote, parts);
  }
  if (parts.is_ssh()) {
    return OverSsh(remote, parts);
  }
  return BadRemote("URL is not one of http, https, git and ssh");
}

}  // namespace

Result<RemoteAccess> AccessOf(const Remote& remote) {
  const RemoteUrl parts = git::ParseRemoteUrl(remote.url);
  if (parts.host.empty() || HasControlByte(parts.path)) {
    return BadRemote("URL is malformed, or is not one of http, https, git and ssh");
  }
  RemoteAccess access = QUORATE_TRY(OverItsProtocol(remote, parts));
  access.scheme = parts.scheme.empty() ? "ssh" : parts.scheme;
  access.endpoint = EndpointOfRemote(parts);
  access.user_info = parts.user_info;
  if (!parts.is_ssh()) {
    access.path = parts.path;
  }
  return access;
}

bool IsSameServer(const RemoteAccess& a, const RemoteAccess& b) {
  return a.scheme == b.scheme && a.endpoint.port == b.endpoint.port &&
         ::strcasecmp(a.endpoint.host.c_str(), b.endpoint.host.c_str()) == 0;
}

}  // namespace quorate::service
