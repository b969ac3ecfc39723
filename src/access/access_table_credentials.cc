// How AccessTable finds the caller of a token, a key or a session.
#include <fmt/format.h>

#include <algorithm>

#include "access/access_table.h"
#include "access/expiry.h"
#include "access/tokens.h"
#include "base/bytes.h"

namespace quorate::access {
namespace {

constexpr std::int64_t kDaySeconds = 86'400;
// So long a revoked token may still work on a node that hears of no other.
constexpr std::chrono::minutes kUnconfirmedMax(5);

Status CheckNotSuspended(const std::string& name, const User& user) {
  if (!user.suspended) {
    return Ok();
  }
  return Error(Code::kPermissionDenied,
               fmt::format("the tokens and keys of {} are suspended, because the last sign-in was "
                           "refused. They work again after a successful sign-in to the web UI",
                           name));
}

// The credential of a self-signed token is "KEY" or "KEY:JOB".
std::string SigningKeyOf(const Caller& caller) {
  return caller.credential.substr(0, caller.credential.find(':'));
}

}  // namespace

Status AccessTable::CheckCurrent() const {
  const std::chrono::nanoseconds confirmed = confirmed_.load();
  if (confirmed == kNever) {
    return Error(Code::kUnavailable,
                 "this node has not reached a majority of its cluster since it started, and cannot "
                 "authenticate clients. The admin socket still works");
  }
  if (const auto now = clock_.Monotonic();
      now - confirmed > kUnconfirmedMax || now > expires_at_.load()) {
    return Error(
        Code::kUnavailable,
        "this node has lost its cluster, and cannot check tokens. The admin socket needs no token");
  }
  return Ok();
}

void AccessTable::ConfirmAt(std::chrono::nanoseconds time) {
  std::chrono::nanoseconds known = confirmed_.load();
  while ((known == kNever || known < time) && !confirmed_.compare_exchange_weak(known, time)) {
  }
}

std::optional<std::chrono::nanoseconds> AccessTable::confirmed_at() const {
  const std::chrono::nanoseconds confirmed = confirmed_.load();
  return confirmed == kNever ? std::nullopt : std::optional(confirmed);
}

Result<Caller> AccessTable::AuthenticateKey(std::string_view digest) const {
  QUORATE_TRY(CheckUsable());
  const std::int64_t now = Now();
  const MutexLock lock(mutex_);
  const auto found = ssh_keys_.find(KeyPrefix(Key::Kind::kSshKey) + std::string(digest));
  if (found == ssh_keys_.end() || !users_.contains(found->second.user)) {
    return Error(Code::kInvalidArgument, "the key is unknown or was removed");
  }
  const SshKey& key = found->second;
  if (key.expires_unix != 0 && key.expires_unix <= now) {
    return Error(Code::kInvalidArgument,
                 fmt::format("key {} of {} has expired", key.name, key.user));
  }
  QUORATE_TRY(CheckNotSuspended(key.user, users_.at(key.user)));
  return Caller{.user = key.user,
                .credential = key.name,
                .expires_unix = key.expires_unix,
                .created_unix = key.created_unix,
                .over_ssh = true,
                .record = found->first};
}

Result<Caller> AccessTable::FindAuthenticated(std::string_view name) const {
  QUORATE_TRY(CheckUsable());
  const Result<std::string> user = ParseName(name);
  const MutexLock lock(mutex_);
  if (!user || !users_.contains(*user)) {
    return Error(Code::kInvalidArgument, fmt::format("there is no user {}", Printable(name)));
  }
  if (users_.at(*user).suspended) {  // The web UI is closed to this caller, too.
    return Error(Code::kPermissionDenied,
                 fmt::format("{} is suspended, because the last sign-in was refused. Sign in again "
                             "at /api/v1/session/provider, or ask an administrator",
                             *user));
  }
  return Caller{.user = *user};
}

Result<Caller> AccessTable::FindRobot(std::string_view name, std::string job) const {
  Caller caller = QUORATE_TRY(FindAuthenticated(name));
  const std::optional<User> user = FindUser(caller.user);
  if (!user || !user->robot) {
    return Error(Code::kInvalidArgument, fmt::format("{} is not a robot", caller.user));
  }
  caller.credential = std::move(job);
  caller.is_job = true;
  return caller;
}

Result<Caller> AccessTable::Authenticate(std::string_view token) {
  if (MayBeChosenToken(token)) {
    QUORATE_TRY(CheckUsable());
  }
  return AuthenticateUnconfirmed(token);
}

Result<Caller> AccessTable::AuthenticateUnconfirmed(std::string_view token) {
  const std::string record = MayBeChosenToken(token) ? KeyOfToken(token).Encode() : "";
  MutexLock lock(mutex_);
  const bool is_stored = tokens_.contains(record);
  lock.Unlock();
  if (!is_stored && !IsToken(token)) {
    return Error(Code::kInvalidArgument,
                 "invalid token: give a token of this server as the password");
  }
  return OwnerOfToken(record);
}

Result<Caller> AccessTable::AuthenticateRecord(const std::string& record) {
  if (const std::optional<Key> key = ParseKey(record); key && key->kind == Key::Kind::kSshKey) {
    return AuthenticateKey(key->first);
  }
  QUORATE_TRY(CheckUsable());
  return OwnerOfToken(record);
}

Result<Caller> AccessTable::OwnerOfToken(const std::string& key) {
  const std::int64_t now = Now();
  const MutexLock lock(mutex_);
  const auto found = tokens_.find(key);
  if (found == tokens_.end() || !users_.contains(found->second.user)) {
    return Error(Code::kInvalidArgument, "the token is unknown or was revoked");
  }
  const Token& record = found->second;
  if (HasExpired(record, now)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("token {} of {} has expired", record.name, record.user));
  }
  QUORATE_TRY(CheckNotSuspended(record.user, users_.at(record.user)));
  if (IsNewDayOfUse(record, now / kDaySeconds)) {
    first_uses_.insert(key);
  }
  return Caller{.user = record.user,
                .credential = record.name,
                .level_max = record.level_max,
                .scope = record.scope,
                .refs = record.refs,
                .expires_unix = record.expires_unix,
                .created_unix = record.created_unix,
                .record = key};
}

std::optional<Session> AccessTable::FindLiveSession(const std::string& key) const {
  const MutexLock lock(mutex_);
  const auto found = sessions_.find(key);
  if (found == sessions_.end() || found->second.expires_unix <= Now()) {
    return std::nullopt;
  }
  const Session& session = found->second;
  const auto user = users_.find(session.user);
  return user != users_.end() &&
                 IsSameCreation(user->second.created_unix_micros, session.user_created_unix_micros)
             ? std::optional(session)
             : std::nullopt;
}

Result<Caller> AccessTable::AuthenticateSession(std::string_view secret) {
  std::string key = KeyOfSession(secret).Encode();
  const std::optional<Session> session = FindLiveSession(key);
  if (!session) {
    return Error(Code::kInvalidArgument, "the session has ended");
  }
  Caller caller{.user = session->user, .credential = session->job, .is_job = !session->job.empty()};
  if (!session->token.empty()) {
    caller = QUORATE_TRY(OwnerOfToken(session->token));
  }
  caller.session = std::move(key);
  return caller;
}

std::vector<std::string> AccessTable::SessionsDisplacedBy(const Session& added) const {
  constexpr std::size_t kExpiredAtOnce = 100;
  const std::int64_t now = Now();
  std::vector<std::pair<std::int64_t, std::string_view>> expired;
  std::multimap<std::int64_t, std::string> siblings;  // By expiry.
  const MutexLock lock(mutex_);
  for (const auto& [key, session] : sessions_) {
    if (session.user == added.user && session.token == added.token) {
      siblings.emplace(session.expires_unix, key);
    } else if (session.expires_unix <= now) {
      expired.emplace_back(session.expires_unix, key);
    }
  }
  std::ranges::sort(expired);
  std::vector<std::string> keys;
  while (keys.size() + kExpiredSessionsKept < expired.size() && keys.size() < kExpiredAtOnce) {
    keys.emplace_back(expired[keys.size()].second);
  }
  for (; siblings.size() >= kSessionsMax; siblings.erase(siblings.begin())) {
    keys.push_back(siblings.begin()->second);
  }
  return keys;
}

Status AccessTable::CheckStillValid(const Caller& caller) const {
  const MutexLock lock(mutex_);
  if (caller.unrestricted) {
    return caller.on_socket || users_.empty()
               ? Ok()
               : Status(Error(Code::kUnauthenticated, "this server has users now: send a token"));
  }
  const bool has_record =
      caller.record.empty() || tokens_.contains(caller.record) || ssh_keys_.contains(caller.record);
  const bool has_session = caller.session.empty() || sessions_.contains(caller.session);
  const bool has_key = !caller.is_self_signed || signing_keys_.contains(SigningKeyOf(caller));
  if (!has_record || !has_session || !has_key || !users_.contains(caller.user)) {
    return Error(Code::kUnauthenticated, "the credential is unknown or was revoked");
  }
  return CheckNotSuspended(caller.user, users_.at(caller.user));
}

std::vector<std::string> AccessTable::RecordsOf(const Caller& caller) const {
  if (caller.unrestricted) {
    return caller.on_socket ? std::vector<std::string>() : std::vector{KeyPrefix(Key::Kind::kUser)};
  }
  std::vector<std::string> keys = {Key{.kind = Key::Kind::kUser, .first = caller.user}.Encode()};
  if (!caller.record.empty()) {
    keys.push_back(caller.record);
  }
  if (!caller.session.empty()) {
    keys.push_back(caller.session);
  }
  if (caller.is_self_signed) {
    keys.push_back(Key{.kind = Key::Kind::kSigningKey, .first = SigningKeyOf(caller)}.Encode());
  }
  const MutexLock lock(mutex_);
  if (const auto user = users_.find(caller.user);
      user == users_.end() || user->second.administrator) {
    return keys;
  }
  keys.push_back(KeyPrefix(Key::Kind::kGrant, caller.user));
  keys.push_back(KeyPrefix(Key::Kind::kGrant, kAuthenticated));
  if (const auto groups = groups_of_.find(caller.user); groups != groups_of_.end()) {
    for (const std::string& group : groups->second) {
      keys.push_back(KeyPrefix(Key::Kind::kGrant, group));
      keys.push_back(
          Key{.kind = Key::Kind::kMember, .first = group, .second = caller.user}.Encode());
    }
  }
  return keys;
}

std::optional<Token> AccessTable::TakeExpired(std::string_view token) {
  const std::string key = KeyOfToken(token).Encode();
  const std::int64_t now = Now();
  const MutexLock lock(mutex_);
  const auto found = tokens_.find(key);
  if (found == tokens_.end() || !HasExpired(found->second, now)) {
    return std::nullopt;
  }
  const std::int64_t today = now / kDaySeconds;
  return std::exchange(expiry_days_[key], today) == today ? std::nullopt
                                                          : std::optional(found->second);
}

std::vector<std::string> AccessTable::TakeFirstUses() {
  const MutexLock lock(mutex_);
  const std::set<std::string> uses = std::exchange(first_uses_, {});
  return {uses.begin(), uses.end()};
}

}  // namespace quorate::access
