// The detail of an error: the server has ended an answer before its announced length.
#pragma once

#include "base/result.h"

namespace quorate::http_client {

struct CutAnswer final : ErrorDetail {};

}  // namespace quorate::http_client
