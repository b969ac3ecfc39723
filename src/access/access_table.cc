#include "access/access_table.h"

#include <fmt/format.h>

#include <algorithm>

#include "access/expiry.h"
#include "access/mirrors.h"
#include "access/tokens.h"
#include "base/bytes.h"
#include "base/edit_distance.h"

namespace quorate::access {
namespace {

constexpr std::int64_t kDaySeconds = 86'400;
// So long a revoked token may still work on a node that hears of no other.
constexpr std::chrono::minutes kUnconfirmedMax(5);

}  // namespace

void AccessTable::OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  const MutexLock lock(mutex_);
  for (const auto& [key, value] : updates) {
    if (!ParseKey(key)) {
      continue;
    }
    if (loaded_) {
      Set(key, value);
    } else {
      early_.push_back({.lsn = lsn, .key = key, .value = value});
    }
  }
  has_quotas_ = !quotas_.empty();  // Not between the two keys of a rename.
  has_mirrors_ = !mirrors_.empty();
}

Status AccessTable::Load(const txn::TransactionManager& meta) {
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  const MutexLock lock(mutex_);
  for (const Key::Kind kind :
       {Key::Kind::kUser, Key::Kind::kGroup, Key::Kind::kMember, Key::Kind::kGrant,
        Key::Kind::kToken, Key::Kind::kSshKey, Key::Kind::kWebhook, Key::Kind::kScript,
        Key::Kind::kStorage, Key::Kind::kFormerName, Key::Kind::kQuota, Key::Kind::kMirrors,
        Key::Kind::kSession}) {
    QUORATE_TRY(snapshot.ForEachKey(KeyPrefix(kind),
                                    [&](std::string_view key, std::string_view value)
                                        QUORATE_REQUIRES(mutex_) {
                                          Set(std::string(key), std::string(value));
                                          return true;
                                        }));
  }
  loaded_ = true;
  for (const Event& event : std::exchange(early_, {})) {
    if (event.lsn > snapshot.lsn()) {
      Set(event.key, event.value);
    }
  }
  has_quotas_ = !quotas_.empty();
  has_mirrors_ = !mirrors_.empty();
  return Ok();
}

// A record that cannot be read gives nothing to anybody.
void AccessTable::Set(const std::string& key, const std::optional<std::string>& value) {
  const Key parsed = *ParseKey(key);
  switch (parsed.kind) {
    case Key::Kind::kUser: {
      const Result<User> user = DecodeUser(value.value_or(""));
      users_.erase(parsed.first);
      if (value && user) {
        users_.emplace(parsed.first, *user);
      }
      has_users_ = !users_.empty();
      break;
    }
    case Key::Kind::kGroup: {
      const Result<std::int64_t> created = DecodeTime(value.value_or(""));
      if (value) {
        members_[parsed.first];
        group_creations_[parsed.first] = created ? *created : 0;
      } else {
        members_.erase(parsed.first);
        group_creations_.erase(parsed.first);
      }
      break;
    }
    case Key::Kind::kMember:
      if (value) {
        members_[parsed.first].insert(parsed.second);
        groups_of_[parsed.second].insert(parsed.first);
      } else {
        if (const auto group = members_.find(parsed.first); group != members_.end()) {
          group->second.erase(parsed.second);
        }
        groups_of_[parsed.second].erase(parsed.first);
      }
      break;
    case Key::Kind::kGrant: {
      const Result<Level> level = DecodeGrant(value.value_or(""));
      grant_count_ -= grants_[parsed.first].erase(parsed.second);
      if (value && level) {
        grant_count_ += 1;
        grants_[parsed.first].emplace(parsed.second, *level);
      }
      break;
    }
    case Key::Kind::kToken: {
      const Result<Token> token = DecodeToken(value.value_or(""));
      tokens_.erase(key);
      expiry_days_.erase(key);
      if (value && token) {
        tokens_.emplace(key, *token);
      }
      break;
    }
    case Key::Kind::kSshKey: {
      const Result<SshKey> ssh_key = DecodeSshKey(value.value_or(""));
      ssh_keys_.erase(key);
      if (value && ssh_key) {
        ssh_keys_.emplace(key, *ssh_key);
      }
      break;
    }
    case Key::Kind::kWebhook: {
      const Result<Webhook> webhook = DecodeWebhook(value.value_or(""));
      webhooks_.erase(parsed.first);
      if (value && webhook) {
        webhooks_.emplace(parsed.first, *webhook);
      }
      break;
    }
    case Key::Kind::kScript: {
      Result<Script> script = DecodeScript(value.value_or(""));
      scripts_.erase({parsed.first, parsed.second});
      if (value && script) {
        scripts_.emplace(std::pair(parsed.first, parsed.second),
                         std::make_shared<const Script>(*std::move(script)));
      }
      break;
    }
    case Key::Kind::kStorage:
      storages_.erase(parsed.first);
      if (value) {
        storages_.emplace(parsed.first, *value);
      }
      break;
    case Key::Kind::kFormerName:
      present_names_.erase(parsed.first);
      if (value) {
        present_names_.emplace(parsed.first, *value);
      }
      break;
    case Key::Kind::kQuota:
      SetQuota(parsed.first, value);
      break;
    case Key::Kind::kMirrors:
      SetMirrors(parsed.first, value);
      break;
    case Key::Kind::kSession:
      SetSession(key, value);
      break;
  }
}

void AccessTable::SetSession(const std::string& key, const std::optional<std::string>& value) {
  sessions_.erase(key);
  if (const Result<Session> session = DecodeSession(value.value_or("")); value && session) {
    sessions_.emplace(key, *session);
  }
}

void AccessTable::SetQuota(const std::string& scope, const std::optional<std::string>& value) {
  quotas_.erase(scope);
  if (const Result<Quota> quota = DecodeQuota(value.value_or("")); value && quota) {
    quotas_.emplace(scope, *quota);
  }
}

AccessTable::QuotasByScope AccessTable::Quotas() const {
  const MutexLock lock(mutex_);
  return quotas_;
}

AccessTable::QuotasByScope AccessTable::QuotasOf(std::string_view name) const {
  QuotasByScope covering;
  const MutexLock lock(mutex_);
  for (const std::string_view scope : ScopesCovering(name)) {
    if (const auto found = quotas_.find(scope); found != quotas_.end()) {
      covering.insert(*found);
    }
  }
  return covering;
}

void AccessTable::SetMirrors(const std::string& repository,
                             const std::optional<std::string>& value) {
  mirrors_.erase(repository);
  if (auto mirrors = DecodeMirrors(value.value_or("")); value && mirrors) {
    mirrors_.emplace(repository, std::make_shared<const std::vector<Mirror>>(*std::move(mirrors)));
  }
}

AccessTable::MirrorsByRepository AccessTable::Mirrors() const {
  const MutexLock lock(mutex_);
  return mirrors_;
}

AccessTable::SharedMirrors AccessTable::MirrorsOf(std::string_view repository) const {
  const MutexLock lock(mutex_);
  const auto found = mirrors_.find(Resolve(repository));
  return found != mirrors_.end() ? found->second : std::make_shared<const std::vector<Mirror>>();
}

std::optional<std::string> AccessTable::FindStorage(std::string_view name) const {
  const MutexLock lock(mutex_);
  const auto found = storages_.find(name);
  return found == storages_.end() ? std::nullopt : std::optional(found->second);
}

bool AccessTable::IsInStorage(std::string_view repository) const {
  const MutexLock lock(mutex_);
  return StoragePrefixSize(repository) > 0;
}

std::size_t AccessTable::StoragePrefixSize(std::string_view repository) const {
  if (!repository.starts_with(kStoragesPrefix)) {
    return 0;
  }
  const std::size_t begin = kStoragesPrefix.size();
  const std::size_t end = repository.find('/', begin);
  return end != std::string_view::npos && storages_.contains(repository.substr(begin, end - begin))
             ? end + 1
             : 0;
}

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

std::optional<std::chrono::nanoseconds> AccessTable::confirmed_at() const {
  const std::chrono::nanoseconds confirmed = confirmed_.load();
  return confirmed == kNever ? std::nullopt : std::optional(confirmed);
}

Result<Caller> AccessTable::AuthenticateKey(std::string_view digest) const {
  QUORATE_TRY(CheckUsable());
  const MutexLock lock(mutex_);
  const auto found = ssh_keys_.find(KeyPrefix(Key::Kind::kSshKey) + std::string(digest));
  if (found == ssh_keys_.end() || !users_.contains(found->second.user)) {
    return Error(Code::kInvalidArgument, "the key is unknown or was removed");
  }
  return Caller{.user = found->second.user,
                .credential = found->second.name,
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
  if (IsToken(token)) {
    QUORATE_TRY(CheckUsable());
  }
  return AuthenticateUnconfirmed(token);
}

Result<Caller> AccessTable::AuthenticateUnconfirmed(std::string_view token) {
  if (!IsToken(token)) {
    return Error(Code::kInvalidArgument,
                 "invalid token: give a token of this server as the password");
  }
  return OwnerOfToken(KeyOfToken(token).Encode());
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
  if (IsNewDayOfUse(record, now / kDaySeconds)) {
    first_uses_.insert(key);
  }
  return Caller{.user = record.user,
                .credential = record.name,
                .level_max = record.level_max,
                .scope = record.scope,
                .expires_unix = record.expires_unix,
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
  const std::int64_t ended = FindSurelyEnded(wall_);
  std::vector<std::string> keys;
  std::multimap<std::int64_t, std::string> siblings;  // By expiry.
  const MutexLock lock(mutex_);
  for (const auto& [key, session] : sessions_) {
    if (session.expires_unix <= ended && keys.size() < kExpiredAtOnce) {
      keys.push_back(key);
    } else if (session.user == added.user && session.token == added.token) {
      siblings.emplace(session.expires_unix, key);
    }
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
  return has_record && has_session && users_.contains(caller.user)
             ? Ok()
             : Status(Error(Code::kUnauthenticated, "the credential is unknown or was revoked"));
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

// Looks up each scope that covers the name, so that the number of grants does not slow requests.
Level AccessTable::Granted(std::string_view subject, std::string_view repository,
                           bool prefixes_only) const {
  const auto grants = grants_.find(subject);
  if (grants == grants_.end()) {
    return Level::kNone;
  }
  const auto level_on = [&scopes = grants->second](std::string_view scope) {
    const auto found = scopes.find(scope);
    return found == scopes.end() ? Level::kNone : found->second;
  };
  // A grant that is wider than a storage of GitLab does not open it.
  const std::size_t closed = StoragePrefixSize(repository);
  Level level = std::max(closed > 0 ? Level::kNone : level_on(kEverything),
                         prefixes_only ? Level::kNone : level_on(repository));
  for (std::size_t slash = repository.find('/', closed > 0 ? closed - 1 : 0);
       slash != std::string_view::npos; slash = repository.find('/', slash + 1)) {
    level = std::max(level, level_on(repository.substr(0, slash + 1)));
  }
  return level;
}

Level AccessTable::Find(const Caller& caller, std::string_view repository,
                        bool prefixes_only) const {
  if (caller.unrestricted && (caller.on_socket || StoragePrefixSize(repository) == 0)) {
    return Level::kAdmin;
  }
  const Level anybody = Granted(kAnonymous, repository, prefixes_only);
  const auto user = users_.find(caller.user);
  // The caller may have shown its credential before a rename.
  if (user == users_.end() ||
      !(Covers(caller.scope, repository) || Resolve(caller.scope) == repository)) {
    return anybody;
  }
  Level own = std::max(Granted(caller.user, repository, prefixes_only),
                       Granted(kAuthenticated, repository, prefixes_only));
  if (const auto groups = groups_of_.find(caller.user); groups != groups_of_.end()) {
    for (const std::string& group : groups->second) {
      own = std::max(own, Granted(group, repository, prefixes_only));
    }
  }
  if (user->second.administrator) {
    own = Level::kAdmin;
  }
  return std::max(anybody, std::min(own, caller.level_max));
}

std::string_view AccessTable::Resolve(std::string_view name) const {
  const auto found = present_names_.find(name);
  return found == present_names_.end() ? name : found->second;
}

std::string AccessTable::PresentName(std::string_view name) const {
  const MutexLock lock(mutex_);
  return std::string(Resolve(name));
}

std::vector<std::string> AccessTable::FormerNames(std::string_view repository) const {
  std::vector<std::string> names;
  const MutexLock lock(mutex_);
  for (const auto& [former, present] : present_names_) {
    if (present == repository) {
      names.push_back(former);
    }
  }
  return names;
}

Level AccessTable::LevelOf(const Caller& caller, std::string_view repository) const {
  const MutexLock lock(mutex_);
  return Find(caller, Resolve(repository), /*prefixes_only=*/false);
}

Level AccessTable::LevelOnScope(const Caller& caller, std::string_view scope) const {
  const MutexLock lock(mutex_);
  return Find(caller, scope, /*prefixes_only=*/false);
}

bool AccessTable::MayCreate(const Caller& caller, std::string_view repository) const {
  const MutexLock lock(mutex_);
  return Find(caller, repository, /*prefixes_only=*/true) >= Level::kWrite;
}

bool AccessTable::IsAmong(const Caller& caller, const git::RefProtection::Holders& holders) const {
  const MutexLock lock(mutex_);
  const auto groups = groups_of_.find(caller.user);
  return std::ranges::any_of(
      holders, [&](const git::RefProtection::Holder& holder) QUORATE_REQUIRES(mutex_) {
        const Result<std::string> name = ParseName(holder.name);  // In lower case.
        return name && users_.contains(caller.user) && Has(holder) &&
               (*name == caller.user || *name == kAuthenticated ||
                (groups != groups_of_.end() && groups->second.contains(*name)));
      });
}

std::optional<std::int64_t> AccessTable::CreationOf(std::string_view name) const {
  const Result<std::string> parsed = ParseName(name);
  if (!parsed) {
    return std::nullopt;
  }
  if (*parsed == kAuthenticated || git::IsKeyword(name)) {
    return 0;
  }
  if (const auto user = users_.find(*parsed); user != users_.end()) {
    return user->second.created_unix_micros;
  }
  const auto group = group_creations_.find(*parsed);
  return group == group_creations_.end() ? std::nullopt : std::optional(group->second);
}

bool AccessTable::Has(const git::RefProtection::Holder& holder) const {
  const std::optional<std::int64_t> created = CreationOf(holder.name);
  return created &&
         (holder.created_unix_micros == 0 || IsSameCreation(*created, holder.created_unix_micros));
}

bool AccessTable::IsThere(const git::RefProtection::Holder& holder) const {
  const MutexLock lock(mutex_);
  return Has(holder);
}

// Compares outside of the lock, for which authentication would wait.
std::string AccessTable::NearestName(std::string_view name) const {
  std::vector<std::string> known = {std::string(kAuthenticated)};
  {
    const MutexLock lock(mutex_);
    for (const auto& [user, value] : users_) {
      known.push_back(user);
    }
    for (const auto& [group, value] : group_creations_) {
      known.push_back(group);
    }
  }
  return *std::ranges::min_element(
      known, {}, [name](const std::string& other) { return EditDistance(name, other); });
}

Result<git::RefProtection::Holders> AccessTable::FindHolders(
    const Caller& caller, const std::vector<std::string>& names) const {
  git::RefProtection::Holders holders;
  for (const std::string& name : names) {
    QUORATE_TRY(ParseName(name));
    const auto created = [&] {
      const MutexLock lock(mutex_);
      return CreationOf(name);
    }();
    if (!created) {
      const std::string hint =
          IsAdministrator(caller) ? fmt::format("; the nearest name is {}", NearestName(name)) : "";
      return Error(Code::kInvalidArgument,
                   fmt::format("there is no user or group {}{}", name, hint));
    }
    holders.push_back({.name = name, .created_unix_micros = *created});
  }
  return holders;
}

bool AccessTable::IsAdministrator(const Caller& caller) const {
  if (caller.unrestricted) {
    return true;
  }
  const MutexLock lock(mutex_);
  const auto user = users_.find(caller.user);
  return user != users_.end() && user->second.administrator && !caller.is_job &&
         caller.level_max == Level::kAdmin && caller.scope == kEverything;
}

std::vector<AccessTable::UserEntry> AccessTable::Users() const {
  std::vector<UserEntry> list;
  const MutexLock lock(mutex_);
  for (const auto& [name, user] : users_) {
    UserEntry& entry = list.emplace_back(UserEntry{.name = name, .user = user, .groups = {}});
    if (const auto groups = groups_of_.find(name); groups != groups_of_.end()) {
      entry.groups.assign(groups->second.begin(), groups->second.end());
    }
  }
  return list;
}

std::optional<User> AccessTable::FindUser(std::string_view name) const {
  const MutexLock lock(mutex_);
  const auto found = users_.find(name);
  return found == users_.end() ? std::nullopt : std::optional(found->second);
}

std::map<std::string, std::set<std::string>> AccessTable::Groups() const {
  const MutexLock lock(mutex_);
  return {members_.begin(), members_.end()};
}

std::vector<AccessTable::GrantEntry> AccessTable::Grants() const {
  std::vector<GrantEntry> list;
  const MutexLock lock(mutex_);
  for (const auto& [subject, grants] : grants_) {
    for (const auto& [scope, level] : grants) {
      list.push_back({.subject = subject, .scope = scope, .level = level});
    }
  }
  return list;
}

Status AccessTable::CheckGrantLimit(std::string_view subject, std::string_view scope) const {
  const MutexLock lock(mutex_);
  const auto grants = grants_.find(subject);
  if (grant_count_ < kGrantsMax || (grants != grants_.end() && grants->second.contains(scope))) {
    return Ok();
  }
  return Error(Code::kResourceExhausted,
               fmt::format("the server has {} grants, which is the limit", kGrantsMax));
}

Status AccessTable::CheckWebhookLimit() const {
  const MutexLock lock(mutex_);
  if (webhooks_.size() < kWebhooksMax) {
    return Ok();
  }
  return Error(Code::kResourceExhausted,
               fmt::format("the server has {} webhooks, which is the limit", kWebhooksMax));
}

std::vector<Token> AccessTable::Tokens() const {
  std::vector<Token> list;
  const MutexLock lock(mutex_);
  list.reserve(tokens_.size());
  for (const auto& [key, token] : tokens_) {
    list.push_back(token);
  }
  return list;
}

std::vector<Token> AccessTable::TokensOf(std::string_view user) const {
  std::vector<Token> list;
  const MutexLock lock(mutex_);
  for (const auto& [key, token] : tokens_) {
    if (token.user == user) {
      list.push_back(token);
    }
  }
  std::ranges::sort(list, {}, &Token::name);
  return list;
}

std::vector<AccessTable::ScriptEntry> AccessTable::Scripts() const {
  const MutexLock lock(mutex_);
  std::vector<ScriptEntry> entries;
  for (const auto& [name, script] : scripts_) {
    entries.push_back({.event = name.first, .scope = name.second, .script = script});
  }
  return entries;
}

std::vector<AccessTable::ScriptEntry> AccessTable::ScriptsOf(std::string_view repository,
                                                             std::string_view event) const {
  std::vector<ScriptEntry> entries;
  const MutexLock lock(mutex_);
  const std::string_view present = Resolve(repository);
  for (const auto& [name, script] : scripts_) {
    if (name.first == event && Covers(name.second, present)) {
      entries.push_back({.event = name.first, .scope = name.second, .script = script});
    }
  }
  return entries;
}

std::map<std::string, Webhook> AccessTable::Webhooks() const {
  const MutexLock lock(mutex_);
  return webhooks_;
}

std::int64_t AccessTable::NewestHookTime() const {
  const MutexLock lock(mutex_);
  std::int64_t newest = 0;
  for (const auto& [name, webhook] : webhooks_) {
    newest = std::max(newest, webhook.created_unix_micros);
  }
  for (const auto& [name, script] : scripts_) {
    newest = std::max(newest, script->created_unix_micros);
  }
  return newest;
}

std::vector<SshKey> AccessTable::KeysOf(std::string_view user) const {
  std::vector<SshKey> list;
  const MutexLock lock(mutex_);
  for (const auto& [key, ssh_key] : ssh_keys_) {
    if (ssh_key.user == user) {
      list.push_back(ssh_key);
    }
  }
  std::ranges::sort(list, {}, &SshKey::name);
  return list;
}

std::vector<std::string> AccessTable::TakeFirstUses() {
  const MutexLock lock(mutex_);
  const std::set<std::string> uses = std::exchange(first_uses_, {});
  return {uses.begin(), uses.end()};
}

}  // namespace quorate::access
