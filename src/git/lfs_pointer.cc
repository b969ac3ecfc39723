#include "git/lfs_pointer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/bytes.h"

namespace quorate::git {
namespace {

constexpr std::array<std::string_view, 3> kLfsVersions = {"https://git-lfs.github.com/spec/v1",
                                                          "https://hawser.github.com/spec/v1",
                                                          "http://git-media.io/v/2"};

std::string_view WithoutOuterSpace(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n\v\f";
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

// Takes the next line that is neither empty nor an extension, and returns its value if it has this key.
std::optional<std::string_view> TakePointerValue(std::string_view& rest, std::string_view key) {
  std::string_view line;
  while (!rest.empty() && (line.empty() || line.starts_with("ext-"))) {
    line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
  }
  return line.starts_with(key) ? std::optional(line.substr(key.size())) : std::nullopt;
}

std::optional<std::uint64_t> ParsePointerSize(std::string_view text) {
  text.remove_prefix(text.starts_with('+') ? 1 : 0);
  std::uint64_t size = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(size)
                                                                  : std::nullopt;
}

}  // namespace

std::optional<Sha256Digest> ParseLfsId(std::string_view hex) {
  Sha256Digest id;
  if (hex.size() != 2 * id.bytes.size() ||
      hex.find_first_not_of("0123456789abcdef") != std::string_view::npos) {
    return std::nullopt;
  }
  std::ranges::copy(HexDecode(hex).value_or(""), id.bytes.begin());
  return id;
}

std::optional<LfsPointer> ParseLfsPointer(std::string_view blob) {
  if (blob.size() >= kLfsPointerBytesEnd) {
    return std::nullopt;
  }
  std::string_view rest = WithoutOuterSpace(blob);
  const auto version = TakePointerValue(rest, "version ");
  if (!version || std::ranges::count(kLfsVersions, *version) == 0) {
    return std::nullopt;
  }
  const auto id = ParseLfsId(TakePointerValue(rest, "oid sha256:").value_or(""));
  const auto size = ParsePointerSize(TakePointerValue(rest, "size ").value_or(""));
  return id && size && rest.empty() ? std::optional(LfsPointer{.id = *id, .size = *size})
                                    : std::nullopt;
}

}  // namespace quorate::git
