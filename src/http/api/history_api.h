// The history of a repository's references, and the outcome of a transaction (docs/operating/api.md).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ShowLog(Request& request);
Result<Json> ShowTransaction(Request& request);

}  // namespace quorate::http
