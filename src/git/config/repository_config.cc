#include "git/config/repository_config.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "git/config/config_variables.h"

namespace quorate::git {
namespace {

// Within a pair of quotes.
std::string Escaped(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      escaped += '\\';
    }
    escaped += c == '\n' ? std::string("\\n") : std::string(1, c);
  }
  return escaped;
}

}  // namespace

std::optional<std::string> CanonicalConfigName(std::string_view name) {
  const std::size_t first = name.find('.');
  const std::size_t last = name.rfind('.');
  if (first == std::string_view::npos || first == 0 || last + 1 == name.size() ||
      name.size() > kConfigNameBytesMax) {
    return std::nullopt;
  }
  const std::string_view section = name.substr(0, first);
  const std::string_view variable = name.substr(last + 1);
  const std::string_view between = name.substr(first, last - first);  // "" or ".subsection".
  const auto dashed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-'; };
  const auto breaks = [](char c) { return c == '\n' || c == '\0'; };
  if (!std::ranges::all_of(section, dashed) || !std::ranges::all_of(variable, dashed) ||
      !absl::ascii_isalpha(static_cast<unsigned char>(variable.front())) ||
      std::ranges::any_of(between, breaks)) {
    return std::nullopt;
  }
  return absl::AsciiStrToLower(std::string(section)) + std::string(between) + "." +
         absl::AsciiStrToLower(std::string(variable));
}

bool IsConfigValue(std::string_view value) {
  return value.size() <= kConfigValueBytesMax && !value.contains('\0');
}

std::string RenderConfigEntries(const std::vector<ConfigEntry>& entries, bool for_scripts) {
  std::string text;
  for (const ConfigEntry& entry : entries) {
    const std::size_t first = entry.name.find('.');
    const std::size_t last = entry.name.rfind('.');
    for (const std::string& value : entry.values) {
      const std::optional<std::string> told = for_scripts && IsForOtherPrograms(entry.name)
                                                  ? value
                                                  : ValueForUploadPack(entry.name, value);
      if (!told) {
        continue;
      }
      text += "[" + entry.name.substr(0, first);
      if (last != first) {
        text += " \"" + Escaped(entry.name.substr(first + 1, last - first - 1)) + "\"";
      }
      text += "]\n\t" + entry.name.substr(last + 1) + " = \"" + Escaped(*told) + "\"\n";
    }
  }
  return text;
}

}  // namespace quorate::git
