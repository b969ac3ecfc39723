// The routes for the keys with which backends sign tokens.
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListSigningKeys(Request& request);
Result<Json> AddSigningKey(Request& request);
Result<Json> RemoveSigningKey(Request& request);

}  // namespace quorate::http
