// Reads and changes a repository's configuration, and the rules of a prefix (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListConfig(Request& request);
Result<Json> SetConfig(Request& request);
Result<Json> ChangeConfig(Request& request);  // Several variables in one transaction.

Result<Json> ListPrefixRules(Request& request);
Result<Json> ChangePrefixRules(Request& request);

}  // namespace quorate::http
