// What each node finds when it tests its connection to GitLab (docs/operating/api.md).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> CheckGitLab(Request& request);

}  // namespace quorate::http
