#include "cli/common/terminal.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorate::cli {

std::string EscapeControlsInJson(std::string_view json) {
  std::string escaped;
  while (!json.empty()) {
    const std::string_view before = json;
    const std::optional<char32_t> point = TakeCodePoint(json);
    if (!point) {
      json.remove_prefix(1);
      escaped += "\\ufffd";
    } else if (*point == '\n' || IsVisible(*point)) {  // A raw line end is never within a string.
      escaped += before.substr(0, before.size() - json.size());
    } else {
      escaped += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(*point));
    }
  }
  return escaped;
}

void PrintData(std::string_view data) {
  if (::isatty(STDOUT_FILENO) == 0) {
    fmt::print("{}", data);
    return;
  }
  while (!data.empty()) {
    const std::size_t end = std::min(data.find_first_of("\t\n"), data.size());
    fmt::print("{}{}", EscapeControls(data.substr(0, end)), data.substr(end, 1));
    data.remove_prefix(std::min(end + 1, data.size()));
  }
}

}  // namespace quorate::cli
