// What each node finds when it tests its connection to GitLab (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> CheckGitLab(Request& request);

}  // namespace quorate::http
