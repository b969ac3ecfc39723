#include "git/config/repository_config.h"

#include <algorithm>
#include <cctype>

#include "git/config/config_variables.h"

namespace quorate::git {
namespace {

bool IsAlphanumeric(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0;
}

bool IsAlpha(char c) {
  return std::isalpha(static_cast<unsigned char>(c)) != 0;
}

std::string Lower(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return lower;
}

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
  const auto dashed = [](char c) { return IsAlphanumeric(c) || c == '-'; };
  const auto breaks = [](char c) { return c == '\n' || c == '\0'; };
  if (!std::ranges::all_of(section, dashed) || !std::ranges::all_of(variable, dashed) ||
      !IsAlpha(variable.front()) || std::ranges::any_of(between, breaks)) {
    return std::nullopt;
  }
  return Lower(section) + std::string(between) + "." + Lower(variable);
}

bool IsConfigValue(std::string_view value) {
  return value.size() <= kConfigValueBytesMax && value.find('\0') == std::string_view::npos;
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
