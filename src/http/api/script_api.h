// The scripts of the server, below /api/v1/hooks (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListScripts(Request& request);
Result<Json> ShowScript(Request& request);
Result<Json> SetScript(Request& request);
Result<Json> RemoveScript(Request& request);

}  // namespace quorate::http
