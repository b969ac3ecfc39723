#include "http/api/provider_api.h"

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/percent.h"
#include "base/utf8.h"
#include "http/api/session_api.h"
#include "http/common/browser_site.h"
#include "http/common/cookies.h"
#include "http/common/notice.h"
#include "http/common/text_answers.h"
#include "http/transport/uri.h"
#include "net/hop.h"
#include "oidc/provider.h"

namespace quorate::http {
namespace {

// Each tab's attempt has its own cookie: the secret, a dot, and the view to which it returns.
constexpr std::string_view kAttemptCookie = "attempt-";
constexpr std::size_t kAttemptCookiesMax = 4;
constexpr std::size_t kAttemptViewBytesMax = 1000;
constexpr std::chrono::minutes kAttemptLifetime(15);

std::string AttemptCookieOf(std::string_view state) {
  return std::string(kAttemptCookie).append(state.substr(0, 8));
}

void RememberAttempt(const Request& request, Exchange& exchange, const std::string& secret) {
  const Cookies cookies(request.frontend, exchange.head());
  std::size_t count = 1;
  for (const auto& [name, value] : cookies.all()) {
    if (name.starts_with(kAttemptCookie) && ++count > kAttemptCookiesMax) {
      cookies.Remove(exchange.response(), PercentEncode(name));
    }
  }
  const std::string view = PercentEncode(FindFormValue(request.query, "view").value_or(""), "/");
  // Lax, because the browser returns from another site.
  cookies.Set(exchange.response(), AttemptCookieOf(oidc::Provider::StateOf(secret)),
              secret + "." + (view.size() <= kAttemptViewBytesMax ? view : ""), kAttemptLifetime,
              "Lax");
}

struct ReturnedAttempt {
  std::string secret;
  std::string view;
  std::string code;
};

Result<ReturnedAttempt> TakeAttempt(const Request& request, Exchange& exchange,
                                    const oidc::ProviderOptions& options) {
  const auto parameter = [&request](std::string_view name) {
    return FindFormValue(request.query, name).value_or("");
  };
  const Cookies cookies(request.frontend, exchange.head());
  const std::string state = parameter("state");
  const std::string value = cookies.Find(AttemptCookieOf(state));
  const std::size_t dot = value.find('.');
  if (dot == std::string::npos || oidc::Provider::StateOf(value.substr(0, dot)) != state) {
    return Error(Code::kInvalidArgument,
                 fmt::format("this sign-in is too old, or began in another browser or at another "
                             "address. Begin again at {}/, with cookies allowed",
                             options.server_url));
  }
  cookies.Remove(exchange.response(), AttemptCookieOf(state));
  if (parameter("code").empty()) {
    return Error(Code::kPermissionDenied,
                 fmt::format("the provider refused: {} {}", VisibleText(parameter("error")),
                             VisibleText(parameter("error_description"))));
  }
  return ReturnedAttempt{.secret = value.substr(0, dot),
                         .view = PercentDecodeLeniently(value.substr(dot + 1)),
                         .code = parameter("code")};
}

Awaitable<void> SendSeeOther(Exchange& exchange, std::string location) {
  ResponseHead head{.status = 303, .content_type = "", .headers = {}};
  head.headers.emplace_back("Location", std::move(location));
  head.headers.emplace_back("Cache-Control", "no-store");
  return SendWhole(exchange, std::move(head), "");
}

// The view is only a fragment, so it cannot lead to another site.
Awaitable<void> SendToView(Exchange& exchange, std::string_view view) {
  return SendSeeOther(
      exchange, RelativeRoot(exchange.head()) + "#" + PercentEncode(view, "%/?#&=:@!$'()*+,;"));
}

Awaitable<void> FailSignIn(const Request& request, Exchange& exchange, const Error& error) {
  request.services.deps.logger.Warn("sign-in failed", {{"reason", error.message()}});
  return SendSignInFailure(exchange, error);
}

Awaitable<void> SendNoProvider(Exchange& exchange) {
  const Error error(Code::kNotFound, "this node has no provider (sign_in.issuer); use a token");
  co_await SendSignInFailure(exchange, error);
}

Awaitable<Result<service::NewSession>> RedeemAttempt(const service::Services& services,
                                                     oidc::Provider& provider,
                                                     const ReturnedAttempt& attempt) {
  const auto finish = [&](Callback<Result<access::Person>> done) {
    provider.Finish(attempt.secret, attempt.code, std::move(done));
  };
  const Result<access::Person> person = co_await net::AwaitCallback<Result<access::Person>>(finish);
  if (!person) {
    co_return person.error();
  }
  const auto sign_in = [&] {
    return service::SignInPerson(services, *person, provider.options().session_lifetime);
  };
  co_return co_await net::OnPool(services.deps.commands, sign_in);
}

}  // namespace

Awaitable<void> BeginProviderSignIn(Request& request, Exchange& exchange) {
  using Begun = Result<oidc::Provider::Attempt>;
  oidc::Provider* const provider = request.services.deps.provider;
  if (provider == nullptr) {
    co_return co_await SendNoProvider(exchange);
  }
  if (SiteOf(request.frontend.options, exchange.head()) != Site::kOwn) {
    co_return co_await SendToView(exchange, "");  // Another site must not sign a person in.
  }
  const auto begin = [provider](Callback<Begun> done) { provider->Begin(std::move(done)); };
  const Begun attempt = co_await net::AwaitCallback<Begun>(begin);
  if (!attempt) {
    co_return co_await FailSignIn(request, exchange, attempt.error());
  }
  RememberAttempt(request, exchange, attempt->secret);
  co_await SendSeeOther(exchange, attempt->url);
}

Awaitable<void> FinishProviderSignIn(Request& request, Exchange& exchange) {
  oidc::Provider* const provider = request.services.deps.provider;
  if (provider == nullptr) {
    co_return co_await SendNoProvider(exchange);
  }
  const Result<ReturnedAttempt> attempt = TakeAttempt(request, exchange, provider->options());
  if (!attempt) {
    co_return co_await FailSignIn(request, exchange, attempt.error());
  }
  const Result<service::NewSession> session =
      co_await RedeemAttempt(request.services, *provider, *attempt);
  if (!session) {
    co_return co_await FailSignIn(request, exchange, session.error());
  }
  exchange.notes().user = session->user;
  SetSessionCookie(request, exchange, *session);
  co_await SendToView(exchange, attempt->view);
}

Json ProviderJson(const Request& request) {
  const oidc::Provider* const provider = request.services.deps.provider;
  return provider == nullptr ? Json() : Json{{"name", provider->options().name}};
}

}  // namespace quorate::http
