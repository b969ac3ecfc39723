// The commands `quorate repo protect` and `unprotect`: rules for references, which are variables of the
// repository's configuration (git/rules/ref_protection.h).
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct ProtectArguments {
  std::string name;       // Of the repository.
  std::string reference;  // "main" or "refs/heads/release/*"; empty: list the rules.
  std::vector<std::string> push = {"writers"};
  std::vector<std::string> force = {"nobody"};
  std::vector<std::string> remove = {"nobody"};
};

Status RepoProtect(ApiClient& client, const ProtectArguments& arguments);
Status RepoUnprotect(ApiClient& client, const ProtectArguments& arguments);

}  // namespace quorate::cli
