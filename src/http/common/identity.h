// Finds the credential in a request, and so its caller.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/common/frontend.h"
#include "http/transport/exchange.h"
#include "service/authorize.h"
#include "service/request_context.h"

namespace quorate::http {

// `repository` is the one that the request concerns, or empty. Fails like Authenticate(). A
// credential that does not count is an error also for what anonymous clients may do: Git then
// forgets it.
Awaitable<Result<service::RequestContext>> Identify(const Frontend& frontend, Exchange& exchange,
                                                    service::Action action,
                                                    const std::string& repository);

// The token in an Authorization header: the password of Basic, or its user name if the password is
// empty or says "x-oauth-basic", or that of `Bearer` or `token`. Nothing: it has another scheme.
std::optional<std::string> TokenIn(std::string_view authorization);

// The name under which admission counts the request: its user, or else its address. `context` is the result of Identify()
// for `repository`.
std::string NameCaller(const HttpOptions& options, const Exchange& exchange,
                       const service::RequestContext& context, const std::string& repository);

}  // namespace quorate::http
