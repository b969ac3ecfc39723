#include "http/download/download_path.h"

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "git/object/parsed_object.h"

namespace quorate::http {
namespace {

bool HasDownloadWord(std::string_view text) {
  return text.contains("/raw/") || text.contains("/archive/");
}

// Takes the first `name_size` bytes for the name.
std::optional<DownloadPath> SplitDownloadAt(std::string_view path, std::size_t name_size,
                                            std::string_view suffix = "") {
  DownloadPath parts{.repository = path.substr(0, name_size), .has_suffix = !suffix.empty()};
  path.remove_prefix(name_size + suffix.size());
  parts.may_have_longer_name = suffix.empty() && HasDownloadWord(path.substr(1));
  const ArchiveEnding* const ending = FindArchiveEnding(path);
  if (git::TakePrefix(path, "/raw/")) {
    parts.revision = TakeLine(path, '/');
    parts.rest = path;
  } else if (ending != nullptr && git::TakePrefix(path, "/archive/")) {
    parts.is_archive = true;
    parts.revision = path.substr(0, path.size() - ending->name.size() - 1);
    parts.rest = ending->name;
    if (suffix.empty() && HasDownloadWord(parts.revision)) {
      return std::nullopt;  // "team/archive/old/archive/v1.zip" is of "team/archive/old".
    }
  }
  return parts.repository.empty() || parts.revision.empty() || parts.rest.empty()
             ? std::nullopt
             : std::optional(parts);
}

}  // namespace

const ArchiveEnding* FindArchiveEnding(std::string_view file_name) {
  using Format = query::ArchiveOptions::Format;
  static constexpr auto kEndings = std::to_array<ArchiveEnding>({
      {"tar", Format::kTar, "application/x-tar"},
      {"tar.gz", Format::kTarGzip, "application/gzip"},
      {"tgz", Format::kTarGzip, "application/gzip"},
      {"tar.bz2", Format::kTarBzip2, "application/x-bzip2"},
      {"zip", Format::kZip, "application/zip"},
  });
  for (const ArchiveEnding& ending : kEndings) {
    if (file_name.ends_with(ending.name) &&
        file_name.substr(0, file_name.size() - ending.name.size()).ends_with('.')) {
      return &ending;
    }
  }
  return nullptr;
}

std::optional<DownloadPath> ParseDownloadPath(std::string_view path) {
  constexpr std::size_t kNowhere = std::string_view::npos;
  git::TakePrefix(path, "/");
  const std::size_t suffix = path.find(".git/");  // No name has it.
  if (const auto parts =
          suffix != kNowhere ? SplitDownloadAt(path, suffix, ".git") : std::nullopt) {
    return parts;
  }
  // Most names have two components, so "team/archive" is preferred to "team".
  const std::size_t first = path.find('/');
  const std::size_t second = first == kNowhere ? kNowhere : path.find('/', first + 1);
  if (const auto parts = second < suffix ? SplitDownloadAt(path, second) : std::nullopt) {
    return parts;
  }
  for (std::size_t end = first; end < suffix; end = path.find('/', end + 1)) {
    if (const auto parts = SplitDownloadAt(path, end)) {
      return parts;
    }
  }
  return std::nullopt;
}

}  // namespace quorate::http
