#include "http/download/download_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/percent.h"
#include "http/transport/uri.h"

namespace quorate::http {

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
  constexpr std::size_t kNameBytesMax = 255;
  file_name = file_name.substr(0, kNameBytesMax);
  const auto is_unsafe = [](unsigned char c) {
    return c < ' ' || c > '~' || c == '"' || c == '\\' || c == '%' || c == ';';
  };
  std::string ascii(file_name);
  std::ranges::replace_if(ascii, is_unsafe, '_');
  return fmt::format("{}; filename=\"{}\"; filename*=UTF-8''{}",
                     is_inline ? "inline" : "attachment", ascii, PercentEncode(file_name));
}

// No tag contains a quote, so a search finds only whole ones. "W/" does not count here.
bool ListsEntityTag(std::string_view header, std::string_view entity_tag) {
  return header == "*" || header.find(entity_tag) != std::string_view::npos;
}

}  // namespace quorate::http
