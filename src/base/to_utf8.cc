#include "base/to_utf8.h"

#include <iconv.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace quorate {

Transcoder::Transcoder(void* converter) : converter_(converter, ::iconv_close) {
}

std::optional<Transcoder> Transcoder::Open(std::string_view from, std::string_view to) {
  constexpr std::size_t kNameBytesMax = 40;
  for (const std::string_view name : {from, to}) {
    // A slash would begin options of iconv.
    if (name.empty() || name.size() > kNameBytesMax || name.contains('/')) {
      return std::nullopt;
    }
  }
  iconv_t converter = ::iconv_open(std::string(to).c_str(), std::string(from).c_str());
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return std::nullopt;
  }
  return Transcoder(converter);
}

void Transcoder::Convert(std::string_view& text, std::string& output) {
  // Returns whether the buffer was too small.
  const auto step = [&](char** in, std::size_t* in_left) {
    std::array<char, 4096> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init)
    char* out = buffer.data();
    std::size_t out_left = buffer.size();
    const bool is_full =
        ::iconv(converter_.get(), in, in_left, &out, &out_left) == SIZE_MAX && errno == E2BIG;
    output.append(buffer.data(), out);
    return is_full;
  };
  // iconv(3) does not write to its input.
  char* in = const_cast<char*>(text.data());  // NOLINT(cppcoreguidelines-pro-type-const-cast)
  std::size_t in_left = text.size();
  while (step(&in, &in_left)) {
  }
  step(nullptr, nullptr);  // Some encodings hold the last letter back.
  text.remove_prefix(text.size() - in_left);
}

std::optional<std::string> Transcode(std::string_view text, std::string_view from,
                                     std::string_view to) {
  std::optional<Transcoder> transcoder = Transcoder::Open(from, to);
  if (!transcoder) {
    return std::nullopt;
  }
  std::string output;
  transcoder->Convert(text, output);
  return text.empty() ? std::optional(std::move(output)) : std::nullopt;
}

std::string ToUtf8(std::string_view text, std::string_view encoding) {
  std::optional<std::string> converted =
      Transcode(text, encoding == "latin-1" ? "ISO-8859-1" : encoding, "UTF-8");
  return converted ? *std::move(converted) : std::string(text);
}

}  // namespace quorate
