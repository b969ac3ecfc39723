#include "base/percent.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/bytes.h"

namespace quorate {
namespace {

// Returns false if it has kept a malformed or refused escape.
bool AppendUnescaped(std::string& decoded, std::string_view text, std::string_view refused) {
  bool is_valid = true;
  decoded.reserve(text.size());
  while (!text.empty()) {
    const bool is_escape = text.front() == '%';
    const auto byte = is_escape && text.size() > 2 ? HexDecode(text.substr(1, 2)) : std::nullopt;
    if (byte && !refused.contains(*byte)) {
      decoded += *byte;
      text.remove_prefix(3);
    } else {
      is_valid = is_valid && !is_escape;
      decoded += text.front();
      text.remove_prefix(1);
    }
  }
  return is_valid;
}

bool IsUnreserved(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '.' || c == '_' || c == '~';
}

}  // namespace

std::string PercentEncode(std::string_view text, std::string_view kept) {
  const auto is_plain = [kept](char c) { return IsUnreserved(c) || kept.contains(c); };
  std::string escaped;
  escaped.reserve(text.size());
  while (!text.empty()) {
    const auto plain =
        static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
    escaped += text.substr(0, plain);
    if (plain < text.size()) {
      escaped += fmt::format(FMT_COMPILE("%{:02X}"), static_cast<unsigned char>(text[plain]));
    }
    text.remove_prefix(std::min(plain + 1, text.size()));
  }
  return escaped;
}

std::string PercentEncodeUnprintable(std::string_view text) {
  return PercentEncode(text, R"( !"#$&'()*+,/:;<=>?@[\]^`{|})");
}

std::optional<std::string> PercentDecode(std::string_view text, std::string_view refused) {
  std::string decoded;
  return AppendUnescaped(decoded, text, refused) ? std::optional(std::move(decoded)) : std::nullopt;
}

std::string PercentDecodeLeniently(std::string_view text) {
  std::string decoded;
  AppendUnescaped(decoded, text, "");
  return decoded;
}

}  // namespace quorate
