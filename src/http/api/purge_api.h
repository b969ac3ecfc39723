// The purge list of a repository, and the check whether it needs a purge (docs/openapi.yaml).
#pragma once

#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "http/common/request.h"

namespace quorate::http {

// Parses a body whose only member, `objects`, lists the ids of objects and LFS files.
Result<std::vector<git::ObjectId>> ParsePurgeRequest(const Request& request);

Result<Json> ShowPurgeList(Request& request);
Result<Json> PostPurgeLift(Request& request);
Result<Json> PostPurgeCheck(Request& request);

}  // namespace quorate::http
