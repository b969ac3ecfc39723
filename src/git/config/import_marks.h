// How `quorate repo import` marks a repository and its pushes. The command, the server and the
// readers of the history share these words (docs/start/moving_in.md).
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::git {

// Variables of the repository's configuration, with canonical names.
inline constexpr std::string_view kImportStateVariable = "quorate.import";
inline constexpr std::string_view kImportHeadVariable = "quorate.importhead";  // As last imported.
inline constexpr std::string_view kImportUnfinished = "unfinished";
inline constexpr std::string_view kImportFinished = "finished";

// Push options. The client sends the first two. The server adds the third, and refuses it from a client.
inline constexpr std::string_view kImportOption = "quorate.import";
inline constexpr std::string_view kImportFsckOption = "quorate.import.fsck=";  // Then ID=LEVEL.
inline constexpr std::string_view kImportUncheckedOption = "quorate.import.unchecked";

// On side band 2 of an import's push that was refused for a reason that may pass.
inline constexpr std::string_view kImportRetryHint = "hint: the same push may succeed later\n";

inline bool IsImport(const std::vector<std::string>& push_options) {
  return std::ranges::contains(push_options, kImportOption);
}

// Whether the push ran no scripts and rules, and causes no webhooks.
inline bool IsUncheckedImport(const std::vector<std::string>& push_options) {
  return std::ranges::contains(push_options, kImportUncheckedOption);
}

}  // namespace quorate::git
