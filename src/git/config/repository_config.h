// Names and values of a repository's configuration, by the rules of git-config(1), and the lines
// that pass the harmless ones to Git.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::git {

inline constexpr std::size_t kConfigNameBytesMax = 1024;
inline constexpr std::size_t kConfigValueBytesMax = 4096;
inline constexpr std::size_t kConfigValuesMax = 256;  // Of one name.

// One name with all its values, in their order.
struct ConfigEntry {
  std::string name;  // Canonical.
  std::vector<std::string> values;
};

// Returns the canonical spelling of a name: section and variable in lower case, the subsection
// unchanged. Returns nullopt unless it has the form "section.variable" or
// "section.subsection.variable".
std::optional<std::string> CanonicalConfigName(std::string_view name);

// A value is any text without NUL, up to kConfigValueBytesMax.
bool IsConfigValue(std::string_view value);

// Returns the lines of a config file for `git upload-pack`, with the entries that
// ValueForUploadPack() allows, in their order.
// With `for_scripts`, also those for which IsForOtherPrograms() holds.
std::string RenderConfigEntries(const std::vector<ConfigEntry>& entries, bool for_scripts = false);

}  // namespace quorate::git
