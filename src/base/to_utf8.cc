#include "base/to_utf8.h"

#include <iconv.h>

#include <cstdint>

namespace quorate {

std::string ToUtf8(std::string_view text, std::string_view encoding) {
  constexpr std::size_t kNameBytesMax = 40;
  constexpr std::size_t kGrowthMax = 4;
  std::string input(text);
  // A slash would begin options of iconv.
  if (encoding.empty() || encoding.size() > kNameBytesMax ||
      encoding.find('/') != std::string_view::npos) {
    return input;
  }
  iconv_t converter =
      ::iconv_open("UTF-8", encoding == "latin-1" ? "ISO-8859-1" : std::string(encoding).c_str());
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return input;
  }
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
  return in_left == 0 ? output : input;
}

}  // namespace quorate
