#include "service/remote/remote.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/network_range.h"
#include "base/percent.h"

namespace quorate::service {
namespace {

constexpr std::uint16_t kSshPort = 22;

struct UrlParts {
  std::string scheme{};  // Empty for HOST:PATH.
  std::string_view user_info{};
  std::string_view host{};  // An IPv6 address has its brackets.
  std::optional<std::uint16_t> port{};
  std::string_view path{};  // With the character that separates it from the host.

  HostPort Endpoint() const {
    const std::uint16_t usual = scheme == "http"    ? 80
                                : scheme == "https" ? 443
                                : scheme == "git"   ? 9418
                                                    : kSshPort;
    return {.host = std::string(host.starts_with('[') ? host.substr(1, host.size() - 2) : host),
            .port = port.value_or(usual)};
  }
  std::string HostAndPort(std::string_view name) const {
    return port ? fmt::format("{}:{}", name, *port) : std::string(name);
  }
};

Error BadRemote(std::string_view what) {
  return Error(Code::kInvalidArgument, fmt::format("the remote's {}", what));
}

bool HasControlByte(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return std::iscntrl(c) != 0; });
}

bool IsIpAddress(std::string_view text) {
  return text.find_first_not_of("0123456789abcdefABCDEF.:") == std::string_view::npos &&
         NetworkRange::Parse(text).has_value();
}

// No program takes it for an option, and every parser of URLs sees the same text in it.
bool IsPlainWord(std::string_view text) {
  return !text.empty() && !text.starts_with('-') && std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_';
  });
}

bool IsHostName(std::string_view host) {
  return host.starts_with('[') && host.ends_with(']') ? IsIpAddress(host.substr(1, host.size() - 2))
                                                      : IsPlainWord(host);
}

// Takes "USER_INFO@HOST" from the front of `rest`. The user's part ends before `limit`.
void TakeUserAndHost(std::string_view& rest, std::size_t limit, UrlParts& parts) {
  if (const std::size_t at = rest.substr(0, limit).rfind('@'); at != std::string_view::npos) {
    parts.user_info = rest.substr(0, at);
    rest.remove_prefix(at + 1);
  }
  parts.host =
      rest.substr(0, rest.starts_with('[') ? rest.find(']') + 1 : rest.find_first_of(":/"));
  rest.remove_prefix(parts.host.size());
}

Result<UrlParts> SplitUrl(std::string_view rest) {
  UrlParts parts;
  const std::size_t mark = rest.find("://");
  if (mark != std::string_view::npos) {
    for (const char c : rest.substr(0, mark)) {
      parts.scheme += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    rest.remove_prefix(mark + 3);
  }
  TakeUserAndHost(rest, rest.find(mark != std::string_view::npos ? '/' : ':'), parts);
  if (mark != std::string_view::npos && rest.starts_with(':')) {
    const char* const end =
        std::from_chars(rest.data() + 1, rest.data() + rest.size(), parts.port.emplace()).ptr;
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
  }
  parts.path = rest;
  // NAME::ADDRESS would start a helper program.
  const bool has_path = mark == std::string_view::npos
                            ? rest.starts_with(':') && !rest.starts_with("::")
                            : !parts.scheme.empty() && (rest.empty() || rest.starts_with('/'));
  if (!has_path || !IsHostName(parts.host) || parts.port == 0 || HasControlByte(rest)) {
    return BadRemote("URL is malformed, or is not one of http, https, git and ssh");
  }
  return parts;
}

std::string Bracketed(const std::string& address) {
  return address.find(':') == std::string::npos ? address : "[" + address + "]";
}

RemoteAccess OverHttp(const Remote& remote, const UrlParts& parts) {
  RemoteAccess access{
      .url = fmt::format("{}://{}{}", parts.scheme, parts.HostAndPort(parts.host), parts.path),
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
        fmt::format("*:{}:{}", parts.Endpoint().port, Bracketed(remote.resolved_address)));
  }
  return access;
}

RemoteAccess OverGit(const Remote& remote, const UrlParts& parts) {
  const std::string host = remote.resolved_address.empty() ? std::string(parts.host)
                                                           : Bracketed(remote.resolved_address);
  return {.url = fmt::format("git://{}{}", parts.HostAndPort(host), parts.path),
          .environment = {"GIT_OVERRIDE_VIRTUAL_HOST=" + parts.HostAndPort(parts.host)}};
}

// The name under which known_hosts lists the server.
std::string HostKeyName(const UrlParts& parts) {
  const auto [name, port] = parts.Endpoint();
  return port == kSshPort ? name : fmt::format("[{}]:{}", name, port);
}

// It offers only the given key, and never one of the node's own account.
Result<RemoteAccess> OverSsh(const Remote& remote, const UrlParts& parts) {
  const std::string_view user = parts.user_info.substr(0, parts.user_info.find(':'));
  if (!user.empty() && !IsPlainWord(user)) {
    return BadRemote("URL has a malformed user");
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
                         user.empty() ? "" : "@", parts.HostAndPort(parts.host), parts.path),
      .environment = {"GIT_SSH_COMMAND=" + command, "GIT_SSH_VARIANT=ssh"},
      .ssh_command = command};
}

Result<RemoteAccess> OverItsProtocol(const Remote& remote, const UrlParts& parts) {
  if (HasControlByte(remote.authorization)) {
    return BadRemote("authorization has a control character");
  }
  if (!remote.resolved_address.empty() && !IsIpAddress(remote.resolved_address)) {
    return BadRemote("resolved address is not an IP address");
  }
  if (parts.scheme == "http" || parts.scheme == "https") {
    return OverHttp(remote, parts);
  }
  if (parts.scheme == "git") {
    return OverGit(remote, parts);
  }
  if (parts.scheme == "ssh" || parts.scheme.empty()) {
    return OverSsh(remote, parts);
  }
  return BadRemote("URL is not one of http, https, git and ssh");
}

}  // namespace

Result<RemoteAccess> AccessOf(const Remote& remote) {
  const UrlParts parts = QUORATE_TRY(SplitUrl(remote.url));
  RemoteAccess access = QUORATE_TRY(OverItsProtocol(remote, parts));
  access.scheme = parts.scheme.empty() ? "ssh" : parts.scheme;
  access.endpoint = parts.Endpoint();
  access.user_info = parts.user_info;
  access.path = parts.path.substr(parts.scheme.empty() ? 1 : 0);
  return access;
}

void Conceal(std::string& text, std::string_view secret, std::string_view shown) {
  for (std::size_t at = secret.empty() ? std::string::npos : text.find(secret);
       at != std::string::npos; at = text.find(secret, at + shown.size())) {
    text.replace(at, secret.size(), shown);
  }
}

}  // namespace quorate::service
