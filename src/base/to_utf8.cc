#include "base/to_utf8.h"

#include <iconv.h>

#include <cstdint>
#include <utility>

namespace quorate {

std::optional<std::string> Transcode(std::string_view text, std::string_view from,
                                     std::string_view to) {
  constexpr std::size_t kNameBytesMax = 40;
  constexpr std::size_t kGrowthMax = 4;
  for (const std::string_view name : {from, to}) {
    // A slash would begin options of iconv.
    if (name.empty() || name.size() > kNameBytesMax || name.find('/') != std::string_view::npos) {
      return std::nullopt;
    }
  }
  iconv_t converter = ::iconv_open(std::string(to).c_str(), std::string(from).c_str());
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return std::nullopt;
  }
  std::string input(text);
  std::string output(kGrowthMax * input.size(), '\0');
  char* in = input.data();
  char* out = output.data();
  std::size_t in_left = input.size();
  std::size_t out_left = output.size();
  ::iconv(converter, &in, &in_left, &out, &out_left);
  ::iconv(converter, nullptr, nullptr, &out,
          &out_left);  // Some encodings hold the last letter back.
  ::iconv_close(converter);
  output.resize(output.size() - out_left);
  return in_left == 0 ? std::optional(std::move(output)) : std::nullopt;
}

std::string ToUtf8(std::string_view text, std::string_view encoding) {
  std::optional<std::string> converted =
      Transcode(text, encoding == "latin-1" ? "ISO-8859-1" : encoding, "UTF-8");
  return converted ? *std::move(converted) : std::string(text);
}

}  // namespace quorate
