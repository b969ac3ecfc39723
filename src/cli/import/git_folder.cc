#include "cli/import/git_folder.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

bool IsGitDirectory(const fs::path& path) {
  std::error_code unknown;
  return fs::exists(fs::symlink_status(path / "HEAD", unknown)) &&
         (fs::is_directory(path / "objects", unknown) || fs::exists(path / "commondir", unknown));
}

}  // namespace

bool IsRepositoryFolder(const fs::path& path) {
  std::error_code unknown;
  return IsGitDirectory(path) || IsGitDirectory(path / ".git") ||
         fs::is_regular_file(path / ".git", unknown);
}

Result<GitFolder> GitFolder::Find(const fs::path& path) {
  constexpr std::string_view kLink = "gitdir: ";
  std::error_code error;
  const fs::path folder = fs::canonical(path, error);
  if (error || ::access(folder.c_str(), R_OK | X_OK) != 0) {
    return Error(Code::kNotFound,
                 "cannot read the source: " + (error ? error.message() : "Permission denied"));
  }
  fs::path git_dir = IsGitDirectory(folder) ? folder : folder / ".git";
  if (const std::string link = FirstLineOf(git_dir); link.starts_with(kLink)) {
    git_dir = folder / link.substr(kLink.size());
  }
  if (!IsGitDirectory(git_dir)) {
    return Error(Code::kNotFound, "the source is not a repository: it lacks HEAD or objects");
  }
  const std::string common = FirstLineOf(git_dir / "commondir");
  return GitFolder{.git_dir = git_dir, .common_dir = common.empty() ? git_dir : git_dir / common};
}

// Git checks the owner only of a repository that it finds by itself. The configuration of another owner must run no
// program here, and core.fsmonitor is the only one that these commands could run. In Git 2.39,
// core.useReplaceRefs overrides the option.
GitCall GitFolder::Call(const std::vector<std::string>& words, std::string input) const {
  GitCall call = CallOutside({"--git-dir=" + git_dir.string(), "--no-replace-objects", "-c",
                              "core.useReplaceRefs=false", "-c", "core.fsmonitor=false"});
  call.words.insert(call.words.end(), words.begin(), words.end());
  call.environment.insert(call.environment.end(), {"GIT_GRAFT_FILE=", "GIT_NO_LAZY_FETCH=1"});
  call.input = std::move(input);
  return call;
}

Result<GitConfig> GitFolder::ReadConfig(const std::string& option) const {
  const std::string listed = QUORATE_TRY(Run({"config", option, "--list", "--null"}));
  GitConfig config;
  for (const std::string_view entry : Pieces(listed, '\0')) {
    const std::size_t end = entry.find('\n');
    config[std::string(entry.substr(0, end))] =
        end == std::string_view::npos ? "true" : entry.substr(end + 1);
  }
  return config;
}

Result<std::vector<std::string>> GitFolder::TypesOf(const std::vector<std::string>& ids) const {
  std::string input;
  for (const std::string& id : ids) {
    input += id + "\n";
  }
  const std::string output =
      ids.empty()
          ? ""
          : QUORATE_TRY(Run({"cat-file", "--buffer", "--batch-check=%(objecttype)"}, input));
  std::vector<std::string> types;
  for (const std::string_view line : Pieces(output)) {
    types.emplace_back(line.substr(line.rfind(' ') + 1));
  }
  if (types.size() != ids.size()) {
    return Error(Code::kInternal, "git cat-file left out objects");
  }
  return types;
}

std::vector<fs::path> GitFolder::ObjectFolders() const {
  std::vector<fs::path> folders = {common_dir / "objects"};
  for (std::size_t i = 0; i < folders.size(); ++i) {
    std::ifstream alternates(folders[i] / "info" / "alternates");
    for (std::string line; std::getline(alternates, line);) {
      std::error_code gone;
      const fs::path other = fs::canonical(folders[i] / line, gone);
      if (!gone && !line.empty() && !std::ranges::contains(folders, other)) {
        folders.push_back(other);
      }
    }
  }
  return folders;
}

GitCall CallOutside(std::vector<std::string> words) {
  // Some messages of Git are parsed, so they must be English.
  return {
      .words = std::move(words),
      .environment = {"LANGUAGE=en", "GIT_DIR", "GIT_COMMON_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE",
                      "GIT_OBJECT_DIRECTORY", "GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_NAMESPACE",
                      "GIT_SHALLOW_FILE", "GIT_REF_PARANOIA", "GIT_DEFAULT_HASH", "QUORATE_TOKEN"}};
}

GitCall WithCredential(const SourceAddress& address, GitCall call) {
  if (address.user.empty() && address.password.empty()) {
    return call;
  }
  const std::string section =
      "credential." + address.text.substr(0, address.text.find('/', address.text.find("://") + 3));
  const std::string helper =
      section +
      R"(.helper=!f() { printf 'username=%s\npassword=%s\n' "$QUORATE_SOURCE_USER" "$QUORATE_SOURCE_PASSWORD"; }; f)";
  // Without a password the caller's helpers come first. If they have none, the user may be a token.
  if (address.password.empty()) {
    call.words.insert(call.words.begin(),
                      {"--config-env=" + section + ".username=QUORATE_SOURCE_USER", "-c", helper});
  } else {
    call.words.insert(call.words.begin(), {"-c", section + ".helper=", "-c", helper});
  }
  call.environment.push_back("QUORATE_SOURCE_USER=" + address.user);
  call.environment.push_back("QUORATE_SOURCE_PASSWORD=" + address.password);
  return call;
}

std::string FirstLineOf(const fs::path& file) {
  std::error_code unknown;
  std::string line;
  if (fs::is_regular_file(file, unknown)) {
    std::ifstream stream(file);
    std::getline(stream, line);
  }
  return line.substr(0, line.find_last_not_of(" \t\r") + 1);
}

}  // namespace quorate::cli
