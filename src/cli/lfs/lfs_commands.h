// `quorate lfs`: the LFS files and locks of a repository.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct LfsArguments {
  std::string repository;
  std::string path;
  bool missing = false;
  bool json = false;
};

// The list that LfsList() prints.
Result<Json> FetchLfsFiles(ApiClient& client, const LfsArguments& arguments);

Status LfsList(ApiClient& client, const LfsArguments& arguments);
Status LfsLocks(ApiClient& client, const LfsArguments& arguments);
Status LfsUnlock(ApiClient& client, const LfsArguments& arguments);

}  // namespace quorate::cli
