// Tells the client of a push to a former name where the repository is now.
#pragma once

#include <string>

#include "http/common/frontend.h"
#include "http/transport/exchange.h"
#include "service/request_context.h"

namespace quorate::http {

// Lines for people. Empty: `name` is not a former name, or the caller may not read the repository.
std::string DescribeNewUrl(const Frontend& frontend, const Exchange& exchange,
                           const service::RequestContext& context, const std::string& name);

}  // namespace quorate::http
