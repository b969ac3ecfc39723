// Converts text from another encoding, with iconv(3).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorate {

// Converts any number of texts between two encodings. Used by one thread at a time.
class Transcoder {
 public:
  // Nothing: an encoding is empty or unknown.
  static std::optional<Transcoder> Open(std::string_view from, std::string_view to);

  // Moves `text` to the end of `output`, up to the first bytes that the encodings do not fit.
  void Convert(std::string_view& text, std::string& output);

 private:
  explicit Transcoder(void* converter);

  std::unique_ptr<void, int (*)(void*)> converter_;
};

// Nothing: an encoding is empty or unknown, or does not fit the text.
std::optional<std::string> Transcode(std::string_view text, std::string_view from,
                                     std::string_view to);

// As Git does, it returns the text unchanged if the encoding is empty or unknown, or does not fit the text.
std::string ToUtf8(std::string_view text, std::string_view encoding);

}  // namespace quorate
