// `quorate repo import`: imports several repositories at once, and prints what became of each.
#pragma once

#include <cstddef>
#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"
#include "cli/import/repository_import.h"

namespace quorate::cli {

struct RepoImportArguments {
  std::string source;
  std::string list;  // A file, or "-" for standard input. Instead of `source`.
  std::string as;
  std::size_t jobs = 4;
  bool json = false;
  ImportOptions options;
};

// Fails if a repository is not complete.
Status RepoImport(ApiClient& client, const RepoImportArguments& arguments);

// Why a value of --fsck is wrong; empty if it is right.
std::string FaultOfFsckOption(const std::string& value);

}  // namespace quorate::cli
