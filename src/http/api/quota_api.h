// The quotas of the server, at /api/v1/quotas (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListQuotas(Request& request);
Result<Json> PutQuota(Request& request);
Result<Json> DeleteQuota(Request& request);

}  // namespace quorate::http
