// Lists, creates, describes, changes, forks and deletes repositories (docs/operating/api.md).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListRepositories(Request& request);
Result<Json> PostRepository(Request& request);
Result<Json> ShowRepository(Request& request);
Result<Json> ChangeRepository(Request& request);
Result<Json> PostFork(Request& request);
Result<Json> PostRename(Request& request);
Result<Json> RemoveRepository(Request& request);

}  // namespace quorate::http
