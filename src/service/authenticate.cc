#include "service/authenticate.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "net/hop.h"
#include "oidc/issuers.h"
#include "oidc/own_tokens.h"
#include "service/advice.h"
#include "service/read_repository.h"

namespace quorate::service {
namespace {

using Kind = Credential::Kind;

Result<access::Caller> AsAuthentication(Result<access::Caller> caller) {
  // With kUnauthenticated, Git would forget a token that will work again.
  if (caller || caller.error().code() == Code::kUnavailable ||
      caller.error().code() == Code::kPermissionDenied) {
    return caller;
  }
  return Error(Code::kUnauthenticated, caller.error().message());
}

Result<access::Caller> OwnerOfToken(const Services& services, const std::string& token) {
  access::AccessTable& table = services.deps.node.access();
  Result<access::Caller> caller = table.Authenticate(token);
  if (const auto expired = caller ? std::nullopt : table.TakeExpired(token)) {
    services.deps.logger.Warn("token expired", {{"user", expired->user}, {"token", expired->name}});
  }
  return caller;
}

// An issuer has precedence, because it chooses the ids of its keys itself.
bool IsOwnToken(const Services& services, const oidc::SignedToken& token) {
  const oidc::Issuers* const issuers = services.deps.issuers;
  return issuers == nullptr ||
         (!issuers->HasIssuerOf(token) &&
          (token.claims.contains("level") ||
           services.deps.node.access().FindSigningKey(token.key_id).has_value()));
}

// For a job of another system, which shows the token that this system has given it.
Awaitable<Result<access::Caller>> FindJob(const Services& services, const std::string& token) {
  Result<oidc::SignedToken> parsed = oidc::ParseSignedToken(token);
  if (parsed && IsOwnToken(services, *parsed)) {
    co_return oidc::AuthenticateOwnToken(services.deps.node.access(), *std::move(parsed),
                                         services.deps.node.wall_clock().NowSeconds());
  }
  if (services.deps.issuers == nullptr) {
    co_return parsed.error();
  }
  auto start = [&](Callback<Result<access::Caller>> done) {
    services.deps.issuers->Authenticate(token, std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<access::Caller>>(std::move(start));
}

// A node that has just started asks its cluster at once, so that a restart fails no request.
Awaitable<Status> ConfirmAccess(const Services& services) {
  access::AccessTable& table = services.deps.node.access();
  const Result<txn::Snapshot> current = co_await TakeSnapshot(services.deps.node.meta());
  if (current) {
    table.Confirm();
  }
  co_return current ? Ok() : table.CheckCurrent();
}

Result<access::Caller> FindLastKnownOwner(access::AccessTable& table,
                                          const Credential& credential) {
  return credential.kind == Kind::kSession ? table.AuthenticateSession(credential.value)
                                           : table.AuthenticateUnconfirmed(credential.value);
}

Result<access::Caller> FindCaller(const Services& services, const Credential& credential) {
  const access::AccessTable& table = services.deps.node.access();
  if (credential.kind == Kind::kSshKey) {
    return table.AuthenticateKey(credential.value);
  }
  if (!table.has_users()) {
    using Guests = ServiceOptions::Guests;
    if (services.options.guests == Guests::kNone) {
      return Error(Code::kUnavailable, "this server has yet to create its first administrator");
    }
    if (services.options.guests == Guests::kOfThisMachine && !credential.from_this_machine) {
      return Error(Code::kPermissionDenied,
                   "this server has no users yet, so it serves only programs on its own machine "
                   "that call it localhost or 127.0.0.1. Its administrator creates the first user "
                   "there, with `quorate user create NAME --admin`");
    }
    return access::Caller{.unrestricted = true};
  }
  if (credential.kind == Kind::kNone) {
    return access::Caller();
  }
  if (credential.kind == Kind::kSession) {  // A browser whose session has ended is anonymous.
    Result<access::Caller> owner =
        services.deps.node.access().AuthenticateSession(credential.value);
    return owner ? *std::move(owner) : access::Caller();
  }
  return credential.kind == Kind::kTrustedName ? table.FindAuthenticated(credential.value)
                                               : OwnerOfToken(services, credential.value);
}

}  // namespace

Awaitable<Result<access::Caller>> Authenticate(const Services& services,
                                               const Credential& credential) {
  if (credential.kind == Kind::kLocalAccount) {
    access::Caller local{.unrestricted = true, .on_socket = true};
    co_return local;
  }
  const access::AccessTable& table = services.deps.node.access();
  if (credential.is_for_monitoring &&
      (credential.kind == Kind::kToken || credential.kind == Kind::kSession) &&
      !table.CheckCurrent()) {
    if (Result<access::Caller> known =
            FindLastKnownOwner(services.deps.node.access(), credential)) {
      co_return known;
    }
  }
  cluster::Node& node = services.deps.node;
  const auto reads_stale = [&] {
    return credential.may_be_stale && node.membership().FindStaleAge(node.meta());
  };
  if (!table.CheckCurrent() && !reads_stale() &&
      (table.has_users() || !credential.is_for_recovery)) {
    const Status confirmed = co_await ConfirmAccess(services);
    if (!confirmed && !reads_stale()) {
      co_return confirmed.error();
    }
  }
  if (credential.kind == Kind::kToken && table.has_users() &&
      oidc::IsSignedToken(credential.value)) {
    Result<access::Caller> job = co_await FindJob(services, credential.value);
    co_return AsAuthentication(std::move(job));
  }
  co_return AsAuthentication(FindCaller(services, credential));
}

std::string ExpiryWarning(const Services& services, const access::Caller& caller) {
  constexpr std::chrono::days kNotice(14);
  const auto left = std::chrono::seconds(caller.expires_unix) -
                    std::chrono::floor<std::chrono::seconds>(services.deps.clock.WallUnix());
  // A token for one job is meant to expire.
  const bool is_short_lived =
      std::chrono::seconds(caller.expires_unix - caller.created_unix) <= std::chrono::days(1);
  if (caller.expires_unix == 0 || left > kNotice || is_short_lived) {
    return "";
  }
  const auto days = std::chrono::ceil<std::chrono::days>(left).count();
  const std::string span = days > 1 ? fmt::format("{} days", days) : "a day";
  if (caller.over_ssh) {
    return fmt::format(
        "warning: SSH key {} expires within {}, with the token that added it.\n"
        "  Remove it, and add it again with a newer token or in the web UI.\n",
        caller.ToString(), span);
  }
  return fmt::format(
      "warning: token {} expires within {}, and cannot renew itself. For a new one,\n{}",
      caller.ToString(), span,
      AdviseRenewal(services.deps.node.access(), caller, services.deps.provider != nullptr));
}

}  // namespace quorate::service
