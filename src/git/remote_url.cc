#include "git/remote_url.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstddef>

#include "base/network_range.h"
#include "git/object/parsed_object.h"

namespace quorate::git {
namespace {

// No program takes it for an option, and every parser of URLs sees the same text in it.
bool IsPlainWord(std::string_view text) {
  return !text.empty() && !text.starts_with('-') && std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_';
  });
}

// Takes "", ":" and ":PORT".
bool ParsePort(std::string_view text, RemoteUrl& parts) {
  if (text.empty() || text == ":") {
    return true;
  }
  const char* const end = text.data() + text.size();
  return text.starts_with(':') &&
         std::from_chars(text.data() + 1, end, parts.port.emplace()).ptr == end && parts.port != 0;
}

// Takes [USER_INFO@]HOST[:PORT]. For SSH, Git also allows brackets around the user and the port, and IPv6 without them.
bool ParseAuthority(std::string_view text, RemoteUrl& parts) {
  const auto take_bracket = [&text] { return TakePrefix(text, "["); };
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

// Finds the colon of HOST:PATH. A colon within brackets belongs to the host.
std::size_t FindColonAfterHost(std::string_view url) {
  const std::size_t first = url.find_first_of("[:");
  return first != std::string_view::npos && url[first] == '[' ? url.find(':', url.find(']'))
                                                              : first;
}

}  // namespace

bool IsIpAddress(std::string_view text) {
  return text.find_first_not_of("0123456789abcdefABCDEF.:") == std::string_view::npos &&
         NetworkRange::Parse(text).has_value();
}

RemoteUrl ParseRemoteUrl(std::string_view text) {
  RemoteUrl parts;
  const std::size_t mark = text.find("://");
  const bool has_scheme = mark != std::string_view::npos;
  if (has_scheme) {
    for (const char c : text.substr(0, mark)) {
      parts.scheme += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    parts.scheme = parts.scheme == "git+ssh" || parts.scheme == "ssh+git" ? "ssh" : parts.scheme;
    text.remove_prefix(mark + 3);
  }
  parts.authority = text.substr(0, has_scheme ? text.find('/') : FindColonAfterHost(text));
  parts.path = text.substr(parts.authority.size());
  // NAME::ADDRESS would start a helper program.
  const bool is_remote = has_scheme ? !parts.scheme.empty()
                                    : parts.path.starts_with(':') && !parts.path.starts_with("::");
  if (!is_remote || !ParseAuthority(parts.authority, parts)) {
    parts.host = {};
    parts.port.reset();
  }
  return parts;
}

}  // namespace quorate::git
