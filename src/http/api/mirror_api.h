// The mirrors of repositories, at /api/v1/mirrors (docs/openapi.yaml).
#pragma once

#include <string_view>

#include "http/api/job.h"
#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListMirrors(Request& request);
Result<Json> PostMirror(Request& request);
Result<Json> PatchMirror(Request& request);
Result<Json> DeleteMirror(Request& request);
Result<Job> SyncMirror(Request& request);

// For the answer to the deletion of a user.
Json MirrorsAddedBy(Request& request, std::string_view user);

// For the status of the cluster. Null if there is no mirror.
Json SummarizeMirrors(const Request& request);

}  // namespace quorate::http
