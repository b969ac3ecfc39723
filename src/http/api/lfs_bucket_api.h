// The requests of `quorate lfs bucket`.
#pragma once

#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"

namespace quorate::http {

Result<Json> ShowLfsBucket(Request& request);
Result<Json> ChangeLfsBucket(Request& request);
Result<Json> AdoptLfsBucket(Request& request);

}  // namespace quorate::http
