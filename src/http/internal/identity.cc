#include "http/internal/identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "base/host_port.h"
#include "cluster/elsewhere.h"
#include "http/error_map.h"
#include "http/internal/forward.h"
#include "http/internal/forwarded_caller.h"
#include "http/internal/json_answers.h"
#include "http/internal/uri.h"
#include "net/hop.h"
#include "oidc/issuers.h"

namespace quorate::http {
namespace {

// Takes "Basic " or the like from the front.
bool TakeScheme(std::string_view& header, std::string_view scheme) {
  if (header.size() <= scheme.size() || header[scheme.size()] != ' ' ||
      !EqualsIgnoringCase(header.substr(0, scheme.size()), scheme)) {
    return false;
  }
  header.remove_prefix(std::min(header.find_first_not_of(' ', scheme.size()), header.size()));
  return true;
}

// Returns false if the credential does not count. The request is then answered.
Awaitable<bool> Accept(Exchange& exchange, Surface surface, Result<access::Caller> caller) {
  if (!caller) {
    const bool lost = caller.error().code() == Code::kUnavailable;
    Refusal refusal{.status = lost ? 503U : 401U, .message = caller.error().message()};
    co_await Refuse(exchange, surface, std::move(refusal));
    co_return false;
  }
  std::string actor = caller->ToString();
  exchange.SetCaller(*std::move(caller), std::move(actor));
  co_return true;
}

Result<access::Caller> OwnerOfToken(const Services& services, const std::string& token) {
  access::AccessTable& table = services.deps.node.access();
  Result<access::Caller> caller = table.Authenticate(token);
  if (const auto expired = caller ? std::nullopt : table.TakeExpired(token)) {
    services.deps.logger.Warn("token expired", {{"user", expired->user}, {"token", expired->name}});
  }
  return caller;
}

// For a job of another system, which shows the token that this system has given it.
Awaitable<Result<access::Caller>> FindJob(const Services& services, const std::string& token) {
  auto start = [&](Callback<Result<access::Caller>> done) {
    services.deps.issuers->Authenticate(token, std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<access::Caller>>(std::move(start));
}

bool IsLoopback(const std::string& address) {
  return address == "socket" || HostPort{.host = address}.IsLoopback();
}

// A proxy knows browsers by their cookies, which they also send when a page of another site makes the request.
bool IsFromOtherSite(const RequestHead& head) {
  const std::string_view site = head.Find("Sec-Fetch-Site");
  const std::string_view origin = head.Find("Origin");
  const std::size_t host = origin.find("://");
  return (!site.empty() && site != "same-origin" && site != "none") ||
         (!origin.empty() &&
          (host == std::string_view::npos || origin.substr(host + 3) != head.Find("Host")));
}

// Whom a trusted proxy has authenticated; empty: nobody.
std::string_view UserOfProxy(const HttpOptions& options, const Exchange& exchange) {
  const std::string& address = exchange.peer().address;
  const auto has_sender = [&address](const NetworkRange& range) { return range.Contains(address); };
  const RequestHead& head = exchange.head();
  // Of two values one is the client's own.
  return options.proxy_header.empty() || !std::ranges::any_of(options.proxies, has_sender) ||
                 head.Repeats(options.proxy_header) || IsFromOtherSite(head)
             ? std::string_view()
             : head.Find(options.proxy_header);
}

// A node that has just started asks its cluster at once, so that a restart fails no request.
Awaitable<Status> ConfirmAccess(const Services& services) {
  access::AccessTable& table = services.deps.node.access();
  auto start = [&services](Callback<Result<txn::Snapshot>> done) {
    services.deps.node.meta().ReadSnapshot(std::move(done));
  };
  const Result<txn::Snapshot> current =
      co_await net::AwaitCallback<Result<txn::Snapshot>>(std::move(start));
  if (current) {
    table.Confirm();
  }
  co_return table.CheckCurrent();
}

// A server without users has no other way to be watched and recovered than through its port.
bool WorksWithoutMajority(const access::AccessTable& table, const RequestHead& head) {
  const std::string_view target = head.target();
  return !table.has_users() && (target == "/metrics" || target.starts_with("/api/v1/cluster"));
}

Result<access::Caller> ForwardedCaller(const Services& services, const Exchange& exchange,
                                       const cluster::ReferredClient& client) {
  const std::string_view text =
      client.caller.empty() ? exchange.head().Find(kCallerHeader) : client.caller;
  if (!text.empty()) {
    return ParseCaller(text);
  }
  return CallerOfActor(services.deps.node.access(), client.actor,
                       !services.options.proxy_header.empty());
}

// For a request that another node has passed on. That node has found out who the client is.
Awaitable<bool> IdentifyForwarded(const Services& services, Exchange& exchange,
                                  std::string repository) {
  const Result<RepositoryHandle> found = co_await FindRepository(services, std::move(repository));
  std::optional<cluster::ReferredClient> client;
  if (found) {
    client = cluster::RedeemTicket(**found, exchange.head().Find(kForwardedHeader),
                                   services.deps.clock.Monotonic());
  }
  if (!client) {
    co_return false;
  }
  const Result<access::Caller> caller = ForwardedCaller(services, exchange, *client);
  if (caller) {
    exchange.SetCaller(*caller, std::move(client->actor));
  }
  co_return caller.has_value();
}

}  // namespace

Refusal NeedsCredential() {
  return {.status = 401,
          .message =
              "this needs a token: give it as the password. `quorate token create` and the "
              "administrators make tokens"};
}

std::optional<std::string> TokenIn(std::string_view authorization) {
  if (TakeScheme(authorization, "Bearer")) {
    return std::string(authorization);
  }
  if (!TakeScheme(authorization, "Basic")) {
    return std::nullopt;
  }
  const std::optional<std::string> pair = Base64Decode(authorization);
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == std::string::npos) {
    return std::nullopt;
  }
  std::string password = pair->substr(colon + 1);
  return password.empty() || password == "x-oauth-basic" ? pair->substr(0, colon) : password;
}

Awaitable<bool> Identify(const Services& services, Exchange& exchange, Surface surface,
                         std::string repository) {
  access::AccessTable& table = services.deps.node.access();
  const net::Peer& peer = exchange.peer();
  if (!repository.empty() && !exchange.head().Find(kForwardedHeader).empty()) {
    const bool forwarded = co_await IdentifyForwarded(services, exchange, std::move(repository));
    if (!forwarded) {
      // Not 401, for which Git forgets a good token: the other node has not passed it on.
      exchange.response().AddHeader(kMovedHeader, "1");
      Refusal refusal{.status = 503, .message = "the repository has just moved; try again"};
      co_await Refuse(exchange, surface, std::move(refusal));
    }
    co_return forwarded;
  }
  const std::string_view authorization = exchange.head().Find("authorization");
  const bool is_local = !peer.account.empty() && !peer.is_ssh && authorization.empty();
  if (!is_local && !table.CheckCurrent() && !WorksWithoutMajority(table, exchange.head())) {
    const Status confirmed = co_await ConfirmAccess(services);
    if (!confirmed) {
      Refusal refusal{.status = 503, .message = confirmed.error().message()};
      co_await Refuse(exchange, surface, std::move(refusal));
      co_return false;
    }
  }
  if (peer.is_ssh) {
    const bool known = co_await Accept(
        exchange, surface, table.AuthenticateKey(exchange.head().Find("Quorate-Ssh-Key")));
    co_return known;
  }
  if (is_local) {
    exchange.SetCaller({.unrestricted = true, .on_socket = true}, peer.account);
    co_return true;
  }
  if (!table.has_users()) {
    if (services.options.users_required && !IsLoopback(peer.address)) {
      Refusal refusal{.status = 401,
                      .message =
                          "this server has no users yet. Its administrator creates the first "
                          "one there, with `quorate user create NAME --admin`"};
      co_await Refuse(exchange, surface, std::move(refusal));
      co_return false;
    }
    exchange.SetCaller({.unrestricted = true}, peer.address);
    co_return true;
  }
  if (const std::string_view user = UserOfProxy(services.options, exchange);
      authorization.empty() && !user.empty()) {
    const bool known = co_await Accept(exchange, surface, table.FindAuthenticated(user));
    co_return known;
  }
  if (authorization.empty()) {
    exchange.SetCaller({}, peer.address);
    co_return true;
  }
  const std::string token = TokenIn(authorization).value_or("");
  if (services.deps.issuers != nullptr && oidc::IsSignedToken(token)) {
    Result<access::Caller> job = co_await FindJob(services, token);
    const bool known = co_await Accept(exchange, surface, std::move(job));
    co_return known;
  }
  const bool known = co_await Accept(exchange, surface, OwnerOfToken(services, token));
  co_return known;
}

std::optional<Refusal> WhyNot(const Services& services, const Exchange& exchange,
                              std::string_view repository, access::Level level) {
  const access::Caller& caller = exchange.caller();
  const access::Level has = services.deps.node.access().LevelOf(caller, repository);
  if (has >= level) {
    return std::nullopt;
  }
  if (caller.user.empty()) {
    return NeedsCredential();
  }
  if (has == access::Level::kNone) {
    return Refusal{.status = 404, .message = fmt::format("there is no repository {}", repository)};
  }
  return Refusal{
      .status = 403,
      .message = fmt::format("{} may only {} {}; this needs {}", exchange.actor(),
                             access::LevelName(has), repository, access::LevelName(level))};
}

std::optional<Refusal> WhyNotAdministrator(const Services& services, const Exchange& exchange) {
  if (services.deps.node.access().IsAdministrator(exchange.caller())) {
    return std::nullopt;
  }
  if (exchange.caller().user.empty()) {
    return NeedsCredential();
  }
  return Refusal{.status = 403, .message = fmt::format("{} is no administrator", exchange.actor())};
}

std::optional<Refusal> WhyNotLasting(const Exchange& exchange) {
  if (!exchange.caller().is_job) {
    return std::nullopt;
  }
  return Refusal{.status = 403,
                 .message = fmt::format("{} is a job: it may not change what outlives its token",
                                        exchange.actor())};
}

std::string ExpiryWarning(const Services& services, const Exchange& exchange) {
  constexpr std::chrono::days kNotice(14);
  const access::Caller& caller = exchange.caller();
  const auto left = std::chrono::seconds(caller.expires_unix) -
                    std::chrono::floor<std::chrono::seconds>(services.deps.clock.WallUnix());
  if (caller.expires_unix == 0 || left > kNotice) {
    return "";
  }
  const auto days = std::chrono::ceil<std::chrono::days>(left).count();
  return fmt::format(
      "warning: token {} expires within {}; `quorate token create` makes a new one\n",
      caller.ToString(), days > 1 ? fmt::format("{} days", days) : "a day");
}

Awaitable<void> Refuse(Exchange& exchange, Surface surface, Refusal refusal) {
  if (refusal.status == 401) {
    exchange.response().AddHeader("WWW-Authenticate", surface == Surface::kGit
                                                          ? "Basic realm=\"Quorate\""
                                                          : "Bearer realm=\"Quorate\"");
  }
  if (surface == Surface::kGit) {
    co_await SendText(exchange, refusal.status, refusal.message);
    co_return;
  }
  const std::string_view code = refusal.status == 401   ? "unauthenticated"
                                : refusal.status == 403 ? "forbidden"
                                : refusal.status == 404 ? "not_found"
                                                        : "unavailable";
  const Json json = {{"error", {{"code", code}, {"message", refusal.message}}}};
  const int retry_after_seconds =
      refusal.status == 503 ? HttpErrorOf(Code::kUnavailable).retry_after_seconds : 0;
  co_await SendJson(exchange, refusal.status, json, retry_after_seconds);
}

}  // namespace quorate::http
