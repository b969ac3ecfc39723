// GitFolder: a repository on this machine, and how Git is run to read it as it is stored.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/common/git_process.h"
#include "cli/import/address.h"

namespace quorate::cli {

// The names of variables are in Git's canonical spelling. Each has its last value.
using GitConfig = std::map<std::string, std::string>;

inline constexpr std::string_view kDescriptionVariable = "gitweb.description";

struct GitFolder {
  std::filesystem::path git_dir;
  std::filesystem::path common_dir;  // Differs for a linked working tree.

  // `path` is a bare repository or a working tree.
  static Result<GitFolder> Find(const std::filesystem::path& path);

  // Git then ignores who owns the folder, replaced objects and grafts.
  GitCall Call(const std::vector<std::string>& words, std::string input = "") const;
  Result<std::string> Run(const std::vector<std::string>& words, std::string input = "") const {
    return RunGit(Call(words, std::move(input)));
  }

  // `option` is --file=PATH or --blob=ID.
  Result<GitConfig> ReadConfig(const std::string& option) const;
  // The type of each object, or "missing".
  Result<std::vector<std::string>> TypesOf(const std::vector<std::string>& ids) const;
  // The folder of objects, and its alternates.
  std::vector<std::filesystem::path> ObjectFolders() const;
};

bool IsRepositoryFolder(const std::filesystem::path& path);

// A call of Git that belongs to no repository, whatever the caller's environment names.
GitCall CallOutside(std::vector<std::string> words);
// Lets a call use the credential of `address`. It travels in the environment.
GitCall WithCredential(const SourceAddress& address, GitCall call);

// The first line of a file; empty if it cannot be read.
std::string FirstLineOf(const std::filesystem::path& file);

}  // namespace quorate::cli
