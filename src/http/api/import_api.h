// The requests of `quorate repo import` (docs/openapi.yaml). Names of references need not be UTF-8, so
// these documents have them percent-encoded.
#pragma once

#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"

namespace quorate::http {

Result<Json> PostImport(Request& request);
Result<Json> ShowImport(Request& request);
Result<Json> ChangeImport(Request& request);

}  // namespace quorate::http
