#include "base/byte_size.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

namespace quorate {

std::string ReadableSize(std::uint64_t bytes) {
  constexpr std::array kUnits = {"bytes", "KiB", "MiB", "GiB", "TiB"};
  auto size = static_cast<double>(bytes);
  std::size_t unit = 0;
  while (size >= 1024 && unit + 1 < kUnits.size()) {
    size /= 1024;
    ++unit;
  }
  return fmt::format("{:.{}f} {}", size, unit == 0 ? 0 : 1, kUnits[unit]);
}

std::optional<std::uint64_t> ParseByteSize(std::string_view text) {
  const std::size_t unit = std::string_view("kKmMgGtT").find(text.empty() ? ' ' : text.back());
  const std::size_t shift = unit == std::string_view::npos ? 0 : 10 * (unit / 2 + 1);
  text.remove_suffix(shift == 0 ? 0 : 1);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number >> (63 - shift) != 0) {
    return std::nullopt;
  }
  return number << shift;
}

}  // namespace quorate
