#include "http/api/session_api.h"

#include <string>
#include <vector>

#include "http/common/browser_site.h"
#include "http/common/cookies.h"
#include "http/common/identity.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/commands/sessions.h"

namespace quorate::http {
namespace {

Status CheckOwnSite(const Request& request, const Exchange& exchange) {
  if (SiteOf(request.frontend.options, exchange.head()) == Site::kOwn) {
    return Ok();
  }
  return Error(Code::kPermissionDenied,
               "only this server's own web UI can sign in or out. A proxy must pass on the headers "
               "Host and Referer");
}

service::CallerPool SessionThreads(const Request& request, Exchange& exchange) {
  return request.services.admission.Threads(service::ThreadsFor::kCommands, exchange.client());
}

}  // namespace

void SetSessionCookie(const Request& request, Exchange& exchange,
                      const service::NewSession& session) {
  Cookies(request.frontend, exchange.head())
      .Set(exchange.response(), kSessionCookie, session.secret, session.lifetime, "Strict");
}

Awaitable<void> CreateSession(Request& request, Exchange& exchange) {
  if (const Status own = CheckOwnSite(request, exchange); !own) {
    co_return co_await SendJsonError(exchange, own.error());
  }
  const std::string token = TokenIn(exchange.head().Find("Authorization")).value_or("");
  service::CallerPool threads = SessionThreads(request, exchange);
  const auto sign_in = [&] {
    return service::SignInWithToken(request.services, request.context.caller, token);
  };
  const Result<service::NewSession> session = co_await net::OnPool(threads, sign_in);
  if (!session) {
    co_return co_await SendJsonError(exchange, session.error());
  }
  SetSessionCookie(request, exchange, *session);
  const Json json = {{"user", session->user}, {"expires_unix", session->expires_unix}};
  co_await SendJson(exchange, 201, json);
}

Awaitable<void> DeleteSession(Request& request, Exchange& exchange) {
  if (const Status own = CheckOwnSite(request, exchange); !own) {
    co_return co_await SendJsonError(exchange, own.error());
  }
  const Cookies cookies(request.frontend, exchange.head());
  service::CallerPool threads = SessionThreads(request, exchange);
  const auto sign_out = [&] {
    return service::SignOut(request.services, cookies.Find(kSessionCookie));
  };
  const Result<std::vector<NodeId>> not_told = co_await net::OnPool(threads, sign_out);
  if (!not_told) {
    co_return co_await SendJsonError(exchange, not_told.error());
  }
  cookies.Remove(exchange.response(), kSessionCookie);
  const Json json = {{"nodes_not_told", IdsJson(*not_told)}};
  co_await SendJson(exchange, 200, json);
}

}  // namespace quorate::http
