#include "service/commands/sessions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/common/versions.h"
#include "oidc/issuer.h"
#include "oidc/signed_token.h"
#include "service/commands/change_access.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

std::int64_t SessionClock(const Services& services) {
  return services.deps.node.wall_clock().NowSeconds();
}

Result<NewSession> StoreSession(const Services& services, const access::Session& session,
                                const std::string& actor, std::string_view method) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  std::string secret = QUORATE_TRY(metadata.ChangeAccess(actor).StartSession(
      session, metadata.access.SessionsDisplacedBy(session)));
  services.deps.logger.Info("signed in", {{"by", actor}, {"with", method}});
  metadata.ShareAccess();
  return NewSession{.secret = std::move(secret),
                    .user = session.user,
                    .lifetime = std::chrono::seconds(session.expires_unix - SessionClock(services)),
                    .expires_unix = session.expires_unix};
}

// When the token ends, or `latest` if that is earlier.
Result<std::int64_t> EndOfToken(const access::Caller& caller, std::string_view token,
                                std::int64_t latest) {
  if (!caller.is_job) {
    return caller.expires_unix == 0 ? latest : std::min(latest, caller.expires_unix);
  }
  const oidc::SignedToken parsed = QUORATE_TRY(oidc::ParseSignedToken(token));
  return static_cast<std::int64_t>(std::min(parsed.claims.value("exp", 0.0) + oidc::kLeewaySeconds,
                                            static_cast<double>(latest)));
}

Result<access::StagedPerson> CommitPerson(const Services& services, access::Person person) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  person.may_be_suspended = metadata.version.in_use() >= cluster::kVersionOfSuspensions;
  access::StagedPerson staged;
  const Status made =
      metadata.ChangeAccess("quorate").Run([&](txn::Transaction& transaction) -> Status {
        staged = QUORATE_TRY(
            access::StagePerson(transaction, person, metadata.wall_clock.Now().count()));
        return Ok();
      });
  for (const std::string& change : staged.changes) {
    LogAccessChange(services, person.issuer, change, made);
  }
  QUORATE_TRY(made);
  return staged;
}

}  // namespace

Result<NewSession> SignInWithToken(const Services& services, const access::Caller& caller,
                                   std::string_view token) {
  const std::optional<access::User> user = services.deps.node.access().FindUser(caller.user);
  if (token.empty() || !user || caller.over_ssh || (caller.record.empty() && !caller.is_job)) {
    return Error(Code::kInvalidArgument,
                 "a session needs the token of a user in the header Authorization");
  }
  if (caller.is_self_signed) {  // The session would lack its limits, and outlast its key.
    return Error(Code::kInvalidArgument, "a token of a signing key cannot start a session");
  }
  const std::int64_t end = QUORATE_TRY(EndOfToken(
      caller, token, SessionClock(services) + services.options.session_lifetime.count()));
  const access::Session session{.user = caller.user,
                                .user_created_unix_micros = user->created_unix_micros,
                                .token = caller.record,
                                .job = caller.is_job ? caller.credential : "",
                                .expires_unix = end};
  return StoreSession(services, session, caller.ToString(), "token");
}

Result<NewSession> SignInPerson(const Services& services, const access::Person& person,
                                std::chrono::seconds lifetime) {
  const access::StagedPerson staged = QUORATE_TRY(CommitPerson(services, person));
  if (!person.is_allowed) {
    if (!staged.changes.empty()) {
      services.deps.node.metadata().ShareAccess();
    }
    return Error(Code::kPermissionDenied, person.name +
                                              " is in no group that may use this server "
                                              "(sign_in.allow_groups); ask an administrator");
  }
  const access::Session session{.user = staged.user,
                                .user_created_unix_micros = staged.created_unix_micros,
                                .expires_unix = SessionClock(services) + lifetime.count()};
  Result<NewSession> stored = StoreSession(services, session, staged.user, "provider");
  return staged.changes.empty() ? stored : txn::AfterCommit(stored);
}

Result<std::vector<NodeId>> SignOut(const Services& services, std::string_view secret) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  if (!secret.empty()) {
    QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));  // This node may not know the session yet.
  }
  const Result<access::Caller> caller = metadata.access.AuthenticateSession(secret);
  if (!caller) {
    return std::vector<NodeId>();
  }
  const std::string actor = caller->ToString();
  const Status ended = metadata.ChangeAccess(actor).EndSession(caller->session);
  if (ended || ended.error().code() == Code::kOutcomeUnknown) {
    services.deps.logger.Info("signed out",
                              {{"by", actor}, {"outcome", ended ? "committed" : "unknown"}});
  }
  QUORATE_TRY(ended);
  return metadata.ShareAccess();
}

}  // namespace quorate::service
