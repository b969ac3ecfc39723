// Parses /NAME[.git]/raw/REV/PATH and /NAME[.git]/archive/REV.FORMAT. Pure.
//
// The text alone decides where NAME ends, so no new repository can take over the URL of another.
#pragma once

#include <optional>
#include <string_view>

#include "query/processes/git_tools.h"

namespace quorate::http {

struct ArchiveEnding {
  std::string_view name;  // Without the first dot.
  query::ArchiveOptions::Format format;
  std::string_view content_type;
};
// The ending of a file's name; null if no archive has it.
const ArchiveEnding* FindArchiveEnding(std::string_view file_name);

// Parts of the path, with their escapes.
struct DownloadPath {
  std::string_view repository;
  bool has_suffix = false;  // ".git" has followed the name, so the path can mean nothing else.
  bool may_have_longer_name = false;  // "raw" or "archive" comes again.
  bool is_archive = false;
  std::string_view revision{};  // For a file only its first segment.
  std::string_view rest{};      // The other segments, or the ending of the archive.
};
std::optional<DownloadPath> ParseDownloadPath(std::string_view path);

}  // namespace quorate::http
