#include "http/download/download_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/crc32c.h"
#include "base/percent.h"
#include "http/transport/uri.h"
#include "query/files/decoding.h"

namespace quorate::http {
namespace {

// Returns `spell(name)` if a file system can store it. Otherwise a checksum replaces the middle, so the name stays distinct
// and keeps its extension.
std::string FittingFileName(std::string_view name, std::string (*spell)(std::string_view)) {
  constexpr std::size_t kNameBytesMax = 255;
  constexpr std::size_t kKeptBytes = 36;  // At each end. Spelling can triple them.
  if (std::string whole = spell(name); whole.size() <= kNameBytesMax) {
    return whole;
  }
  return fmt::format("{}~{:08x}~{}", spell(name.substr(0, query::StartOfLetter(name, kKeptBytes))),
                     Crc32c(name),
                     spell(name.substr(query::StartOfLetter(name, name.size() - kKeptBytes))));
}

}  // namespace

std::string_view PictureTypeOf(std::string_view file_name) {
  static constexpr auto kTypes = std::to_array<std::pair<std::string_view, std::string_view>>({
      {".avif", "image/avif"},
      {".bmp", "image/bmp"},
      {".gif", "image/gif"},
      {".ico", "image/x-icon"},
      {".jpeg", "image/jpeg"},
      {".jpg", "image/jpeg"},
      {".png", "image/png"},
      {".svg", "image/svg+xml"},
      {".webp", "image/webp"},
  });
  file_name.remove_prefix(std::min(file_name.rfind('.'), file_name.size()));
  for (const auto& [ending, type] : kTypes) {
    if (EqualsIgnoringCase(file_name, ending)) {
      return type;
    }
  }
  return "";
}

std::string ContentDisposition(std::string_view file_name, bool is_inline) {
  const auto ascii = [](std::string_view name) {
    return PercentEncode(name, " !#$&'()*+,:<=>?@[]^`{|}");
  };
  const auto same = [](std::string_view name) { return std::string(name); };
  return fmt::format("{}; filename=\"{}\"; filename*=UTF-8''{}",
                     is_inline ? "inline" : "attachment", FittingFileName(file_name, ascii),
                     PercentEncode(FittingFileName(file_name, same)));
}

// No tag contains a quote, so a search finds only whole ones. "W/" does not count here.
bool ListsEntityTag(std::string_view header, std::string_view entity_tag) {
  return header == "*" || header.contains(entity_tag);
}

}  // namespace quorate::http
