// Lists, creates, describes, changes, forks and deletes repositories (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListRepositories(Request& request);
Result<Json> PostRepository(Request& request);
Result<Json> ShowRepository(Request& request);
Result<Json> ChangeRepository(Request& request);
Result<Json> PostRename(Request& request);
Result<Json> RemoveRepository(Request& request);

// Adds `warning` to the answer of a request that has given a repository this name, if another one has it in other letter case.
Json WithNameWarning(const Request& request, const std::string& name, Json answer);

}  // namespace quorate::http
