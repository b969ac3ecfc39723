#include "git/object/lfs_pointer.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"
#include "git/object/parsed_object.h"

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

struct PointerValues {
  std::optional<std::string_view> version;
  std::optional<std::string_view> oid;
  std::optional<std::string_view> size;

  // False: no pointer has this line after the earlier ones.
  bool Add(std::string_view line) {
    if (line.empty() || line.starts_with("ext-")) {
      return true;
    }
    const std::size_t end = line.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-");
    if (end == 0 || end == std::string_view::npos || line[end] != ' ') {
      return false;
    }
    const std::string_view key = line.substr(0, end);
    const std::string_view value = line.substr(end + 1);
    if (key == "version") {
      return !std::exchange(version, value);
    }
    if (key == "oid") {
      return version && !std::exchange(oid, value);
    }
    if (key == "size") {
      return oid && !std::exchange(size, value);
    }
    return version.has_value();  // The specification allows further keys.
  }
};

std::optional<PointerValues> ReadPointerValues(std::string_view rest) {
  PointerValues values;
  while (!rest.empty()) {
    std::string_view line = TakeLine(rest);
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    if (!values.Add(line)) {
      return std::nullopt;
    }
  }
  return values;
}

std::optional<std::uint64_t> ParsePointerSize(std::string_view text) {
  text.remove_prefix(text.starts_with('+') ? 1 : 0);
  return ParseNumber<std::uint64_t>(text);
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
  const PointerValues values = ReadPointerValues(WithoutOuterSpace(blob)).value_or(PointerValues());
  std::string_view oid = values.oid.value_or("");
  if (std::ranges::count(kLfsVersions, values.version.value_or("")) == 0 ||
      !TakePrefix(oid, "sha256:")) {
    return std::nullopt;
  }
  const auto id = ParseLfsId(oid);
  const auto size = ParsePointerSize(values.size.value_or(""));
  return id && size ? std::optional(LfsPointer{.id = *id, .size = *size}) : std::nullopt;
}

std::string LfsPointerText(std::string_view hex_id, std::uint64_t size) {
  return fmt::format("version {}\noid sha256:{}\nsize {}\n", kLfsVersions.front(), hex_id, size);
}

}  // namespace quorate::git
