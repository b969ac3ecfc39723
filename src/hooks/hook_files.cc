#include "hooks/hook_files.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace quorate::hooks {
namespace {

bool IsHookFolder(const HookFiles& files, const std::string& path) {
  const auto found = files.find(path);
  return path.empty() || (found != files.end() && found->second.kind == HookFile::Kind::kFolder);
}

std::string ParentOfHook(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

// The way may lead through folders only. So ".." means here what it means to the kernel.
std::optional<std::string> FollowHookLink(const HookFiles& files, const std::string& link,
                                          std::string_view target) {
  if (target.empty() || target.starts_with('/')) {
    return std::nullopt;
  }
  std::string path = ParentOfHook(link);
  for (std::size_t begin = 0; begin <= target.size();) {
    const std::string_view step = target.substr(begin, target.find('/', begin) - begin);
    begin += step.size() + 1;
    if (!IsHookFolder(files, path) || (step == ".." && path.empty())) {
      return std::nullopt;
    }
    if (step == "..") {
      path = ParentOfHook(path);
    } else if (!step.empty() && step != ".") {
      path.append(path.empty() ? "" : "/").append(step);
    }
  }
  return path;
}

Status WriteHookFile(env::FileSystem& disk, const HookFile& file, const std::string& path) {
  if (file.kind == HookFile::Kind::kFolder) {
    return disk.CreateDirectories(path);
  }
  int failed = 0;
  if (file.kind == HookFile::Kind::kLink) {
    failed = ::symlink(file.content.c_str(), path.c_str());
  } else {
    const std::unique_ptr<env::WritableFile> out = QUORATE_TRY(disk.NewFile(path));
    QUORATE_TRY(out->Append(file.content));
    QUORATE_TRY(out->Close());
    failed = ::chmod(path.c_str(),
                     file.kind == HookFile::Kind::kExecutable ? S_IRWXU : S_IRUSR | S_IWUSR);
  }
  return failed == 0 ? Ok()
                     : Error(Code::kInternal,
                             fmt::format("{}: {}", path, std::generic_category().message(errno)));
}

}  // namespace

std::optional<std::string> ResolveHookPath(const HookFiles& files, std::string path) {
  constexpr int kLinksMax = 8;
  for (int links = 0; links <= kLinksMax; ++links) {
    const auto found = files.find(path);
    if (found == files.end() || found->second.kind != HookFile::Kind::kLink) {
      return found == files.end() ? std::nullopt : std::optional(path);
    }
    std::optional<std::string> next = FollowHookLink(files, path, found->second.content);
    if (!next) {
      break;
    }
    path = *std::move(next);
  }
  return std::nullopt;
}

std::vector<HookProgram> FindHookPrograms(const HookFiles& files, std::string_view event) {
  std::vector<HookProgram> programs;
  const auto add = [&](const std::string& path, std::string called) {
    const std::optional<std::string> real = ResolveHookPath(files, path);
    if (real && files.at(*real).kind == HookFile::Kind::kExecutable && !path.ends_with('~')) {
      programs.push_back({.path = std::move(called), .text = files.at(*real).content});
    }
  };
  add(std::string(event), std::string(event));
  const std::string name = fmt::format("{}.d", event);
  if (const std::optional<std::string> folder = ResolveHookPath(files, name)) {
    for (const auto& entry : files) {
      if (ParentOfHook(entry.first) == *folder) {
        add(entry.first, name + entry.first.substr(folder->size()));
      }
    }
  }
  return programs;
}

Status WriteHookFiles(env::FileSystem& disk, const HookFiles& files, const std::string& folder) {
  QUORATE_TRY(disk.CreateDirectories(folder));
  for (const auto& [path, file] : files) {  // A folder sorts before what it holds.
    QUORATE_TRY(WriteHookFile(disk, file, fmt::format("{}/{}", folder, path)));
  }
  return Ok();
}

}  // namespace quorate::hooks
