#include "gitlab/hooks/hook_tar.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "service/import/tar.h"

namespace quorate::gitlab {
namespace {

using hooks::HookFile;
using hooks::HookFiles;
using service::TarEntry;

constexpr std::string_view kHooksFolder = "custom_hooks";

Error BadTarEntry(std::string_view name, std::string_view why) {
  return Error(Code::kInvalidArgument, fmt::format("'{}' {}", Printable(name), why));
}

// The path below the folder of the hooks; empty for the folder itself. Nothing: it lies beside the folder.
Result<std::optional<std::string>> PathBelowHooks(std::string_view name) {
  constexpr std::size_t kStepBytesMax = 255;
  constexpr std::size_t kPathBytesMax = 1024;
  std::string path;
  for (std::size_t begin = 0; begin < name.size();) {
    const std::string_view step = name.substr(begin, name.find('/', begin) - begin);
    if (step == ".." || name.starts_with('/')) {
      return BadTarEntry(name, "is absolute, or has '..'");
    }
    if (step.size() > kStepBytesMax || path.size() + step.size() > kPathBytesMax) {
      return BadTarEntry(name, "is too long for the name of a file");
    }
    path += step.empty() || step == "." ? "" : fmt::format("{}/", step);
    begin += step.size() + 1;
  }
  if (!path.starts_with(fmt::format("{}/", kHooksFolder))) {
    return std::optional<std::string>();
  }
  path.pop_back();
  return std::optional(path.substr(std::min(kHooksFolder.size() + 1, path.size())));
}

Result<HookFile> HookFileOf(const TarEntry& entry, std::string_view content,
                            const HookFiles& earlier) {
  using enum HookFile::Kind;
  switch (entry.type) {
    case TarEntry::Type::kFile:
      return HookFile{(entry.permissions & 0100U) != 0 ? kExecutable : kPlain,
                      std::string(content)};
    case TarEntry::Type::kHardLink: {
      const auto found = earlier.find(QUORATE_TRY(PathBelowHooks(entry.link)).value_or(""));
      if (found == earlier.end() || found->second.kind == kFolder) {
        return BadTarEntry(entry.name, "is a hard link to no file of custom_hooks");
      }
      return found->second;
    }
    case TarEntry::Type::kLink:
      return HookFile{kLink, entry.link};
    case TarEntry::Type::kFolder:
      return HookFile{kFolder};
    default:
      return BadTarEntry(entry.name, "is not a file, folder or link");
  }
}

// A later file replaces an earlier one, as `tar` does it.
Status AddHookFile(HookFiles& files, std::string_view name, const std::string& path,
                   HookFile file) {
  const auto is_folder = [](const HookFile& one) { return one.kind == HookFile::Kind::kFolder; };
  if (path.empty()) {
    return is_folder(file) ? Ok() : BadTarEntry(name, "must be a folder");
  }
  for (std::size_t slash = path.find('/'); slash != std::string::npos;
       slash = path.find('/', slash + 1)) {
    if (!is_folder(files[path.substr(0, slash)])) {
      return BadTarEntry(name, "lies below a link or a file");
    }
  }
  if (const auto old = files.find(path);
      old != files.end() && is_folder(old->second) != is_folder(file)) {
    return BadTarEntry(name, "is both a folder and a file");
  }
  files[path] = std::move(file);
  return Ok();
}

// Such a link might lead to a hook on one node, and to nothing on the next.
Status CheckHookLinks(const HookFiles& files) {
  constexpr std::size_t kTargetBytesMax = 1024;
  for (const auto& [path, file] : files) {
    if (file.kind == HookFile::Kind::kLink &&
        (file.content.size() > kTargetBytesMax || !hooks::ResolveHookPath(files, path))) {
      return BadTarEntry(fmt::format("{}/{}", kHooksFolder, path),
                         "is a link to no file or folder of custom_hooks; replace it with a script "
                         "that runs its target");
    }
  }
  return Ok();
}

}  // namespace

Result<HookFiles> ParseHookTar(std::string_view tar, std::size_t bytes_max) {
  HookFiles files;
  if (tar.empty()) {
    return files;
  }
  bool has_others = false;
  std::size_t bytes = 0;
  const auto add = [&](const TarEntry& entry, std::string_view content) -> Status {
    const std::optional<std::string> path = QUORATE_TRY(PathBelowHooks(entry.name));
    if (!path) {
      has_others = has_others || entry.type != TarEntry::Type::kFolder;
      return Ok();
    }
    HookFile file = QUORATE_TRY(HookFileOf(entry, content, files));
    bytes += file.content.size();
    QUORATE_TRY(AddHookFile(files, entry.name, *path, std::move(file)));
    if (bytes > bytes_max || files.size() > kHookFilesMax) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("the tar has more than {} entries or {} bytes", kHookFilesMax, bytes_max));
    }
    return Ok();
  };
  QUORATE_TRY(service::ReadTar(tar, add));
  QUORATE_TRY(CheckHookLinks(files));
  if (has_others && files.empty()) {
    return Error(Code::kInvalidArgument,
                 "the files of the tar must be in a folder named custom_hooks");
  }
  return files;
}

Result<std::string> RenderHookTar(const HookFiles& files) {
  using enum HookFile::Kind;
  std::string tar;
  service::TarWriter writer([&tar](std::string_view bytes) {
    tar += bytes;
    return Ok();
  });
  QUORATE_TRY(writer.Add({TarEntry::Type::kFolder, std::string(kHooksFolder), 0700}));
  for (const auto& [path, file] : files) {
    TarEntry entry{.name = fmt::format("{}/{}", kHooksFolder, path),
                   .permissions = file.kind == kPlain ? 0600U : 0700U};
    if (file.kind == kFolder) {
      entry.type = TarEntry::Type::kFolder;
    } else if (file.kind == kLink) {
      entry.type = TarEntry::Type::kLink;
      entry.link = file.content;
    } else {
      entry.size = file.content.size();
    }
    QUORATE_TRY(writer.Add(entry));
    QUORATE_TRY(entry.size > 0 ? writer.Append(file.content) : Ok());
  }
  QUORATE_TRY(writer.Finish());
  return tar;
}

}  // namespace quorate::gitlab
