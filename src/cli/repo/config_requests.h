// Reads and changes the variables of a repository, or the rules of a prefix such as team/ or *.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

std::string ConfigPath(const std::string& repository);

struct ListedVariables {
  Json own = Json::array();
  Json of_others = Json::array();  // Those of wider and narrower prefixes, each with its `scope`.
};
// Those whose names have this beginning.
Result<ListedVariables> ReadVariables(ApiClient& client, const std::string& scope,
                                      std::string_view beginning);

// Sends a list of changes, which the server makes in one transaction.
Result<Json> ChangeVariables(ApiClient& client, const std::string& scope, const Json& changes);

// Prints the warnings in the answer to a change.
void PrintRemarks(const Json& answer);

}  // namespace quorate::cli
