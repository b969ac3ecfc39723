#include "service/remote/remote.h"

#include <fmt/format.h>
#include <strings.h>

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
#include "git/object/parsed_object.h"

namespace quorate::service {
namespace {

constexpr std::uint16_t kSshPort = 22;

std::string Bracketed(std::string_view host) {
  return host.find(':') == std::string_view::npos ? std::string(host) : fmt::format("[{}]", host);
}

struct UrlParts {
  std::string scheme{};  // Empty for HOST:PATH.
  std::string_view user_info{};
  std::string_view host{};  // Without brackets.
  std::optional<std::uint16_t> port{};
  std::string_view path{};  // With the character that separates it from the host.

  bool is_ssh() const { return scheme.empty() || scheme == "ssh"; }
  HostPort Endpoint() const {
    const std::uint16_t usual = scheme == "http"    ? 80
                                : scheme == "https" ? 443
                                : scheme == "git"   ? 9418
                                                    : kSshPort;
    return {.host = std::string(host), .port = port.value_or(usual)};
  }
  std::string HostAndPort(std::string_view name) const {
    if (!port) {
      return Bracketed(name);
    }
    return scheme.empty() ? fmt::format("[{}:{}]", name, *port)
                          : fmt::format("{}:{}", Bracketed(name), *port);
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

// Takes "", ":" and ":PORT".
bool ParsePort(std::string_view text, UrlParts& parts) {
  if (text.empty() || text == ":") {
    return true;
  }
  const char* const end = text.data() + text.size();
  return text.starts_with(':') &&
         std::from_chars(text.data() + 1, end, parts.port.emplace()).ptr == end && parts.port != 0;
}

// Takes [USER_INFO@]HOST[:PORT]. For SSH, Git also allows brackets around the user and the port, and IPv6 without them.
bool ParseAuthority(std::string_view text, UrlParts& parts) {
  const auto take_bracket = [&text] { return git::TakePrefix(text, "["); };
  bool has_brackets = parts.is_ssh() && take_bracket();
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    parts.user_info = text.substr(0, at);
    text.remove_prefix(at + 1);
  }
  has_brackets = has_brackets || take_bracket();
  const std::size_t close = text.find(']');
  if (has_brackets != (close != std::string_view::npos)) {
    return false;
  }
  const std::string_view inner = text.substr(0, close);
  const std::string_view after = has_brackets ? text.substr(close + 1) : "";
  if ((has_brackets || parts.is_ssh()) && IsIpAddress(inner)) {
    parts.host = inner;
    return ParsePort(after, parts);
  }
  parts.host = inner.substr(0, inner.find(':'));
  const std::string_view port = inner.substr(parts.host.size());
  return IsPlainWord(parts.host) && (parts.is_ssh() || !has_brackets) &&
         (port.empty() || after.empty()) && ParsePort(port.empty() ? after : port, parts);
}

// Of HOST:PATH. A colon within brackets belongs to the host.
std::size_t FindColonAfterHost(std::string_view url) {
  const std::size_t first = url.find_first_of("[:");
  return first != std::string_view::npos && url[first] == '[' ? url.find(':', url.find(']'))
                                                              : first;
}

Result<UrlParts> SplitUrl(std::string_view rest) {
  UrlParts parts;
  const std::size_t mark = rest.find("://");
  const bool has_scheme = mark != std::string_view::npos;
  if (has_scheme) {
    for (const char c : rest.substr(0, mark)) {
      parts.scheme += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    parts.scheme = parts.scheme == "git+ssh" || parts.scheme == "ssh+git" ? "ssh" : parts.scheme;
    rest.remove_prefix(mark + 3);
  }
  const std::string_view authority =
      rest.substr(0, has_scheme ? rest.find('/') : FindColonAfterHost(rest));
  parts.path = rest.substr(authority.size());
  // NAME::ADDRESS would start a helper program.
  const bool is_remote = has_scheme ? !parts.scheme.empty()
                                    : parts.path.starts_with(':') && !parts.path.starts_with("::");
  if (!is_remote || !ParseAuthority(authority, parts) || HasControlByte(parts.path)) {
    return BadRemote("URL is malformed, or is not one of http, https, git and ssh");
  }
  return parts;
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
  const std::string_view host =
      remote.resolved_address.empty() ? parts.host : remote.resolved_address;
  return {.url = fmt::format("git://{}{}", parts.HostAndPort(host), parts.path),
          .environment = {"GIT_OVERRIDE_VIRTUAL_HOST=" + parts.HostAndPort(parts.host)}};
}

// The name under which known_hosts lists the server.
std::string HostKeyName(const UrlParts& parts) {
  const auto [name, port] = parts.Endpoint();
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
Result<RemoteAccess> OverSsh(const Remote& remote, const UrlParts& parts) {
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
  if (HasControlByte(path) || path.find("@[") != std::string::npos) {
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
                         user.empty() ? "" : "@", parts.HostAndPort(parts.host), parts.path),
      .environment = {"GIT_SSH_COMMAND=" + command, "GIT_SSH_VARIANT=ssh"},
      .path = path,
      .ssh_command = command,
      .ssh_user = decoded(user)};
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
  if (parts.is_ssh()) {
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
  if (!parts.is_ssh()) {
    access.path = parts.path;
  }
  return access;
}

bool IsSameServer(const RemoteAccess& a, const RemoteAccess& b) {
  return a.scheme == b.scheme && a.endpoint.port == b.endpoint.port &&
         ::strcasecmp(a.endpoint.host.c_str(), b.endpoint.host.c_str()) == 0;
}

void Conceal(std::string& text, std::string_view secret, std::string_view shown) {
  for (std::size_t at = secret.empty() ? std::string::npos : text.find(secret);
       at != std::string::npos; at = text.find(secret, at + shown.size())) {
    text.replace(at, secret.size(), shown);
  }
}

}  // namespace quorate::service
