// The commands `quorate repo config ...` read and change a repository's configuration through a
// running server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct RepoConfigArguments {
  std::string name;
  std::string variable;
  std::vector<std::string> values;
  std::vector<std::string> expected;
  bool expected_given = false;
  bool expected_unset = false;
  bool json = false;
};

// Prints lines `variable=value`, like `git config --list`.
Status RepoConfigList(ApiClient& client, const RepoConfigArguments& arguments);
// Prints one value on each line. kNotFound: there is none.
Status RepoConfigGet(ApiClient& client, const RepoConfigArguments& arguments);
// Without values it removes the variable. kConflict: the variable does not have the expected values.
Status RepoConfigSet(ApiClient& client, const RepoConfigArguments& arguments);

}  // namespace quorate::cli
