// Who asks below NAME.git/info/lfs, and which links and credential that client gets.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "http/transport/response_writer.h"
#include "net/asio.h"

namespace quorate::http {

// Identify() for these routes, which also accept the signed credential. Sets `request.context` and `request.lfs`.
// REQUIRES: `request.lfs` has its action and repository.
Awaitable<Status> IdentifyLfsCaller(Request& request, Exchange& exchange);

// Passes `request.lfs` on to another node.
std::vector<Header> ForwardedLfsClient(const Request& request);

// For service::RequestContext::server_url. REQUIRES: Identify() has accepted the request.
std::string ServerUrlOf(const Request& request, const Exchange& exchange);
// Passes that on to another node.
inline constexpr std::string_view kServerUrlHeader = "Quorate-Forwarded-Server-Url";

// Checks the grants, and the operation of a signed credential. `operation` is "download" or "upload".
Status AuthorizeLfs(const Request& request, std::string_view operation);

// Where a link has its credential. Proxies refuse a request with two `Authorization` headers, so a client that may send
// one by itself gets a header of its own. That header counts only in a request without `Authorization`.
enum class LfsLinkForm : std::uint8_t { kAuthorization, kOwnHeader };
LfsLinkForm ChooseLfsLinkForm(const Request& request, const Exchange& exchange);

// The members `header` and `expires_in` of a link. Empty if the client has to send its own credential.
Awaitable<Result<Json>> LfsLinkCredential(const Request& request, std::string operation,
                                          LfsLinkForm form);

// Answers `git-lfs-authenticate`, which quorate-ssh passes on.
Awaitable<void> ServeLfsAuthenticate(Request& request, Exchange& exchange);

}  // namespace quorate::http
