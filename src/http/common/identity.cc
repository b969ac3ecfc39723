#include "http/common/identity.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/replica_ids.h"
#include "http/common/browser_site.h"
#include "http/common/client_address.h"
#include "http/common/cookies.h"
#include "http/common/forward.h"
#include "http/common/forwarded_caller.h"
#include "http/common/local_client.h"
#include "http/common/stale_answers.h"
#include "http/transport/uri.h"
#include "service/admission/admission.h"
#include "service/authenticate.h"
#include "service/read_repository.h"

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

// Whom a trusted proxy has authenticated; empty: nobody.
std::string_view UserOfProxy(const HttpOptions& options, const Exchange& exchange) {
  const std::string& address = exchange.peer().address;
  const auto has_sender = [&address](const NetworkRange& range) { return range.Contains(address); };
  const RequestHead& head = exchange.head();
  // Of two values one is the client's own. A proxy knows browsers by cookies, which they also send for other sites.
  return options.proxy_header.empty() || !std::ranges::any_of(options.proxies, has_sender) ||
                 head.Repeats(options.proxy_header) || DeclaresOtherSite(options, head)
             ? std::string_view()
             : head.Find(options.proxy_header);
}

std::string SessionSecretOf(const Frontend& frontend, const RequestHead& head) {
  return head.Find("Cookie").empty() || SiteOf(frontend.options, head) != Site::kOwn
             ? ""
             : Cookies(frontend, head).Find(kSessionCookie);
}

service::Credential CredentialOf(const Frontend& frontend, const Exchange& exchange) {
  using Kind = service::Credential::Kind;
  const net::Peer& peer = exchange.peer();
  if (peer.is_ssh) {
    return {.kind = Kind::kSshKey, .value = std::string(exchange.head().Find("Quorate-Ssh-Key"))};
  }
  if (const std::string_view header = exchange.head().Find("authorization"); !header.empty()) {
    return {.kind = Kind::kToken, .value = TokenIn(header).value_or("")};
  }
  if (!peer.account.empty()) {
    return {.kind = Kind::kLocalAccount};
  }
  const std::string_view user = UserOfProxy(frontend.options, exchange);
  std::string secret = SessionSecretOf(frontend, exchange.head());
  // A session that has ended must not hide the user of the proxy.
  if (!secret.empty() &&
      (user.empty() || frontend.services.deps.node.access().AuthenticateSession(secret))) {
    return {.kind = Kind::kSession, .value = std::move(secret)};
  }
  return {.kind = user.empty() ? Kind::kNone : Kind::kTrustedName, .value = std::string(user)};
}

Result<access::Caller> ForwardedCaller(const Exchange& exchange,
                                       const cluster::ReferredClient& client) {
  return ParseCaller(client.caller.empty() ? exchange.head().Find(kCallerHeader) : client.caller);
}

Awaitable<std::optional<cluster::ReferredClient>> RedeemTicketOf(const service::Services& services,
                                                                 Exchange& exchange,
                                                                 const std::string& repository) {
  const std::string_view ticket = exchange.head().Find(kForwardedHeader);
  std::optional<cluster::ReferredClient> client =
      services.deps.node.membership().RedeemTicket(ticket);
  if (client && client->signed_for == PartitionId{}) {
    co_return client;
  }
  if (repository.empty()) {
    co_return std::nullopt;
  }
  const Result<service::RepositoryHandle> found =
      co_await service::FindRepository(services, repository);
  if (!found || (client && client->signed_for != (*found)->partition())) {
    co_return std::nullopt;
  }
  if (!client) {
    co_return cluster::RedeemTicket(**found, ticket, services.deps.clock.Monotonic());
  }
  // The other node has not asked, so it keeps the request until it gets this.
  const NodeId leader = cluster::NodeOf((*found)->transactions().members().leader);
  const Status accepted =
      co_await exchange.response().SendInterim(kAcceptedHeader, std::to_string(leader.value));
  if (!accepted) {
    co_return std::nullopt;
  }
  co_return client;
}

// For a request that another node has passed on. That node has authenticated the client.
Awaitable<Result<service::RequestContext>> IdentifyForwarded(const Frontend& frontend,
                                                             Exchange& exchange,
                                                             const std::string& repository) {
  std::optional<cluster::ReferredClient> client =
      co_await RedeemTicketOf(frontend.services, exchange, repository);
  cluster::Node& node = frontend.services.deps.node;
  if (client && !exchange.head().Find(kUnconfirmedHeader).empty() &&
      !node.membership().FindStaleAge(node.meta())) {
    co_return Error(Code::kUnavailable,
                    "a node without a majority has checked the credential; try again");
  }
  if (client) {
    if (Result<access::Caller> caller = ForwardedCaller(exchange, *client)) {
      service::RequestContext context{.caller = *std::move(caller),
                                      .actor = std::move(client->actor),
                                      .forwarded_transaction = ForwardedId(exchange),
                                      .may_be_committed = MayBeCommitted(exchange)};
      co_return context;
    }
  }
  // Not kUnauthenticated, for which Git forgets a good token: the other node has not passed it on.
  exchange.response().AddHeader(kMovedHeader, "1");
  co_return Error(Code::kUnavailable, "the repository has just moved; try again");
}

}  // namespace

std::optional<std::string> TokenIn(std::string_view authorization) {
  if (TakeScheme(authorization, "Bearer") || TakeScheme(authorization, "token")) {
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

Awaitable<Result<service::RequestContext>> Identify(const Frontend& frontend, Exchange& exchange,
                                                    service::Action action,
                                                    const std::string& repository) {
  if (!exchange.head().Find(kForwardedHeader).empty()) {
    co_return co_await IdentifyForwarded(frontend, exchange, repository);
  }
  const net::Peer& peer = exchange.peer();
  service::Credential credential = CredentialOf(frontend, exchange);
  credential.from_this_machine = !frontend.services.deps.node.access().has_users() &&
                                 IsLocalClient(frontend.options, peer, exchange.head());
  credential.may_be_stale = MayBeStale(exchange.head(), action);
  credential.is_for_monitoring =
      action == service::Action::kShowCluster || action == service::Action::kReadMetrics;
  credential.is_for_recovery =
      credential.is_for_monitoring || action == service::Action::kManageCluster;
  // The socket needs no token. One that is in the administrator's shell cannot be checked without a majority.
  if (credential.is_for_recovery && !peer.account.empty() && !peer.is_ssh &&
      !frontend.services.deps.node.access().CheckCurrent()) {
    credential.kind = service::Credential::Kind::kLocalAccount;
  }
  Result<access::Caller> caller = co_await service::Authenticate(frontend.services, credential);
  if (!caller) {
    co_return std::move(caller).error();
  }
  service::RequestContext context{.caller = *std::move(caller)};
  context.caller.on_socket = !peer.account.empty() && !peer.is_ssh;
  if (!context.caller.user.empty()) {
    context.actor = context.caller.ToString();
  } else {
    context.actor =
        credential.kind == service::Credential::Kind::kLocalAccount ? peer.account : peer.address;
  }
  co_return context;
}

std::string NameCaller(const HttpOptions& options, const Exchange& exchange,
                       const service::RequestContext& context, const std::string& repository) {
  const RequestHead& head = exchange.head();
  if (!context.caller.user.empty()) {
    return context.caller.user;
  }
  if (!repository.empty() && !head.Find(kForwardedHeader).empty()) {
    const std::string origin = HexDecode(head.Find(kOriginHeader)).value_or("");
    return origin.empty() ? service::CallerAt(context.actor) : origin;
  }
  return service::CallerAt(ClientAddress(exchange.peer().address, head.FindList("X-Forwarded-For"),
                                         options.forwarding_proxies));
}

}  // namespace quorate::http
