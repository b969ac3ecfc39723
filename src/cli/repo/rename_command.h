// `quorate repo rename`. Prints who gains and who loses access, or returns the error.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct RepoRenameArguments {
  std::string name;
  std::string to;
  bool reuses_name = false;
  bool json = false;
};
Status RepoRename(ApiClient& client, const RepoRenameArguments& arguments);

}  // namespace quorate::cli
