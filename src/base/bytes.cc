#include "base/bytes.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/check.h"

namespace quorate {
namespace {

constexpr std::string_view kHexDigits = "0123456789abcdef";

// A table, because the digits of object ids defeat the prediction of branches.
int HexValue(char c) {
  static constexpr std::array<int, 256> kValues = [] {
    constexpr std::string_view kCapitals = "0123456789ABCDEF";
    std::array<int, 256> values{};
    values.fill(-1);
    for (std::size_t i = 0; i < kHexDigits.size(); ++i) {
      values[static_cast<unsigned char>(kHexDigits[i])] = static_cast<int>(i);
      values[static_cast<unsigned char>(kCapitals[i])] = static_cast<int>(i);
    }
    return values;
  }();
  return kValues[static_cast<unsigned char>(c)];
}

template <class T>
void AppendBigEndian(std::string& out, T value) {
  std::array<char, sizeof(T)> bytes;
  for (std::size_t i = 0; i < sizeof(T); ++i) {
    bytes[i] = static_cast<char>((value >> (8 * (sizeof(T) - 1 - i))) & 0xff);
  }
  out.append(bytes.data(), bytes.size());
}

template <class T>
T ReadBigEndian(std::string_view bytes) {
  QUORATE_CHECK(bytes.size() >= sizeof(T));
  T value = 0;
#pragma GCC unroll 8  // Then the compiler sees one load. Pack indexes are read this way.
  for (std::size_t i = 0; i < sizeof(T); ++i) {
    value = static_cast<T>(value << 8) | static_cast<unsigned char>(bytes[i]);
  }
  return value;
}

}  // namespace

void AppendBigEndian64(std::string& out, std::uint64_t value) {
  AppendBigEndian(out, value);
}
void AppendBigEndian32(std::string& out, std::uint32_t value) {
  AppendBigEndian(out, value);
}

std::uint64_t ReadBigEndian64(std::string_view bytes) {
  return ReadBigEndian<std::uint64_t>(bytes);
}
std::uint32_t ReadBigEndian32(std::string_view bytes) {
  return ReadBigEndian<std::uint32_t>(bytes);
}

std::string HexEncode(std::string_view bytes) {
  std::string hex(bytes.size() * 2, '0');
  char* digit = hex.data();
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    *digit++ = kHexDigits[byte >> 4];
    *digit++ = kHexDigits[byte & 15];
  }
  return hex;
}

std::optional<std::string> HexDecode(std::string_view hex) {
  if (hex.size() % 2 != 0) {
    return std::nullopt;
  }
  std::string bytes(hex.size() / 2, '\0');
  for (std::size_t i = 0; i < hex.size(); i += 2) {
    const int high = HexValue(hex[i]);
    const int low = HexValue(hex[i + 1]);
    if (high < 0 || low < 0) {
      return std::nullopt;
    }
    bytes[i / 2] = static_cast<char>(high * 16 + low);
  }
  return bytes;
}

std::string Printable(std::string_view bytes, std::size_t size_max) {
  std::string text;
  for (const char c : bytes.substr(0, size_max)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && byte < 0x7f && c != '\\') {
      text.push_back(c);
    } else {
      text += fmt::format("\\x{:02x}", byte);
    }
  }
  if (bytes.size() > size_max) {
    text += fmt::format("... ({} bytes)", bytes.size());
  }
  return text;
}

std::optional<std::string> Base64Decode(std::string_view text) {
  std::string bytes;
  return absl::Base64Unescape({text.data(), text.size()}, &bytes) ? std::optional(std::move(bytes))
                                                                  : std::nullopt;
}

std::string Base64Encode(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

}  // namespace quorate
