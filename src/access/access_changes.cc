#include "access/access_changes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "access/expiry.h"
#include "access/ownership.h"
#include "access/reserved_names.h"
#include "access/ssh_keys.h"
#include "access/tokens.h"
#include "access/way_in.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/field_error.h"
#include "git/rules/ref_protection.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::access {
namespace {

constexpr std::size_t kSigningKeysMax = 10'000;
constexpr std::size_t kSshKeysMax = 1000;           // Of one user.
constexpr std::size_t kWebhookTextBytesMax = 8192;  // Of the URL, and of each secret.
constexpr std::int64_t kDaySeconds = 86'400;

Key UserKey(std::string_view name) {
  return {.kind = Key::Kind::kUser, .first = std::string(name)};
}
Key GroupKey(std::string_view name) {
  return {.kind = Key::Kind::kGroup, .first = std::string(name)};
}

Error Missing(std::string_view what, std::string_view name) {
  return Error(Code::kNotFound, fmt::format("there is no {} {}", what, name));
}

Result<bool> Has(txn::Transaction& transaction, const Key& key) {
  const auto value = QUORATE_TRY(transaction.FindKey(key.Encode()));
  return value.has_value();
}

Status Put(txn::Transaction& transaction, const Key& key, std::string value) {
  return transaction.StageKey(key.Encode(), std::nullopt, std::move(value));
}

Status Remove(txn::Transaction& transaction, std::string key) {
  return transaction.StageKey(std::move(key), std::nullopt, std::nullopt);
}

// Returns a stage that removes a record, or fails with `missing` if there is none.
auto Removal(Key key, Error missing) {
  return [key = std::move(key),
          missing = std::move(missing)](txn::Transaction& transaction) -> Status {
    return QUORATE_TRY(Has(transaction, key)) ? Remove(transaction, key.Encode()) : missing;
  };
}

Result<User> FindUser(txn::Transaction& transaction, const std::string& name) {
  const auto value = QUORATE_TRY(transaction.FindKey(UserKey(name).Encode()));
  if (!value) {
    return Missing("user", name);
  }
  return DecodeUser(*value);
}

// All keys of a kind, with those names.
Result<std::vector<std::string>> FindKeys(txn::Transaction& transaction, const std::string& prefix,
                                          const std::function<bool(const Key&)>& wanted = nullptr) {
  std::vector<std::string> keys;
  QUORATE_TRY(transaction.ForEachKey(prefix, [&](std::string_view key, std::string_view) {
    if (const std::optional<Key> parsed = ParseKey(key); parsed && (!wanted || wanted(*parsed))) {
      keys.emplace_back(key);
    }
    return true;
  }));
  return keys;
}

// Returns the SSH keys or the signing keys of a user, each with the key of its record.
template <class Record>
Result<std::vector<std::pair<std::string, Record>>> FindCredentials(
    txn::Transaction& transaction, Key::Kind kind, Result<Record> (*decode)(std::string_view),
    std::string_view user) {
  std::vector<std::pair<std::string, Record>> records;
  QUORATE_TRY(
      transaction.ForEachKey(KeyPrefix(kind), [&](std::string_view key, std::string_view value) {
        if (const Result<Record> record = decode(value); record && record->user == user) {
          records.emplace_back(key, *record);
        }
        return true;
      }));
  return records;
}

auto FindSigningKeys(txn::Transaction& transaction, std::string_view user) {
  return FindCredentials(transaction, Key::Kind::kSigningKey, DecodeSigningKey, user);
}

auto FindSshKeys(txn::Transaction& transaction, std::string_view user) {
  return FindCredentials(transaction, Key::Kind::kSshKey, DecodeSshKey, user);
}

// Without one, nobody could create another.
Status CheckOtherAdministrator(txn::Transaction& transaction, const std::string& except) {
  bool found = false;
  QUORATE_TRY(transaction.ForEachKey(
      KeyPrefix(Key::Kind::kUser), [&](std::string_view key, std::string_view value) {
        const Result<User> user = DecodeUser(value);
        found = user && user->administrator && ParseKey(key)->first != except;
        return !found;
      }));
  return found ? Ok()
               : Status(Error(Code::kInvalidArgument,
                              fmt::format("{} is the only administrator", except)));
}

Status RemoveAll(txn::Transaction& transaction, std::vector<std::string> keys) {
  for (std::string& key : keys) {
    QUORATE_TRY(Remove(transaction, std::move(key)));
  }
  return Ok();
}

// What is granted to a user or a group, and that name's place in other records.
Status RemoveSubject(txn::Transaction& transaction, const std::string& name) {
  std::vector<std::string> grants =
      QUORATE_TRY(FindKeys(transaction, KeyPrefix(Key::Kind::kGrant, name)));
  QUORATE_TRY(RemoveAll(transaction, std::move(grants)));
  return RemoveAll(
      transaction,
      QUORATE_TRY(FindKeys(transaction, KeyPrefix(Key::Kind::kMember), [&name](const Key& member) {
        return member.first == name || member.second == name;
      })));
}

Status CheckWebhookSize(const Webhook& webhook) {
  if (std::max({webhook.url.size(), webhook.secret.size(), webhook.authorization.size()}) >
      kWebhookTextBytesMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the URL, the secret and the Authorization header of a webhook have "
                             "at most {} bytes each",
                             kWebhookTextBytesMax));
  }
  return Ok();
}

Result<Key> KeyOfScript(std::string_view event, std::string_view scope) {
  if (!std::ranges::contains(kScriptEvents, event)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("there is no hook {}, but there are: {}", Printable(event),
                             fmt::join(kScriptEvents, ", ")));
  }
  return Key{.kind = Key::Kind::kScript,
             .first = std::string(event),
             .second = QUORATE_TRY(ParseScope(scope))};
}

// A mistake would otherwise show at the next push.
Status CheckScript(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  const std::string_view first_line = text.substr(0, text.find('\n'));
  if (text.size() > kScriptBytesMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the script is longer than {} bytes", kScriptBytesMax));
  }
  if (text.starts_with(kByteOrderMark)) {
    return Error(Code::kInvalidArgument,
                 "the script begins with a byte order mark: save it as UTF-8 without one");
  }
  if (!first_line.starts_with("#!") || !first_line.contains('/')) {
    return Error(Code::kInvalidArgument,
                 "the first line of the script must name its program, as in #!/bin/sh");
  }
  return first_line.ends_with('\r')
             ? Status(
                   Error(Code::kInvalidArgument,
                         "the lines of the script end as on Windows: save it with Unix line ends"))
             : Ok();
}

}  // namespace

// Users, groups and the two other subjects of grants share their names.
Status CheckNameIsFree(txn::Transaction& transaction, const std::string& name) {
  if (name == kAnonymous || name == kAuthenticated || name == "quorate" || git::IsKeyword(name)) {
    return Error(Code::kAlreadyExists, fmt::format("the name {} is reserved", name));
  }
  if (QUORATE_TRY(Has(transaction, UserKey(name))) ||
      QUORATE_TRY(Has(transaction, GroupKey(name)))) {
    return Error(Code::kAlreadyExists, fmt::format("the name {} is in use", name));
  }
  return Ok();
}

// The table decides, and the transaction reads the records behind that decision. If one of them
// changes before the commit, the caller is checked again.
void AccessChanges::OnBehalfOf(const Caller& caller, Author author,
                               std::function<Status()> is_allowed) {
  author_ = std::move(author);
  caller_expires_ = caller.expires_unix;
  may_lock_out_ = caller.on_socket;
  check_caller_ = [&meta = meta_, &table = table_, &caller,
                   is_allowed = std::move(is_allowed)](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(txn::AwaitSnapshot(meta));  // The table has all that the transaction sees.
    for (const std::string& prefix : table.RecordsOf(caller)) {
      QUORATE_TRY(transaction.DeclareKeyPrefixRead(prefix));
    }
    QUORATE_TRY(table.CheckStillValid(caller));
    return is_allowed();
  };
}

// Everything that `stage` reads must be unchanged at the commit. Otherwise it runs again.
Status AccessChanges::Run(const Stage& stage) {
  const auto check_and_stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(check_caller_ ? check_caller_(transaction) : Ok());
    QUORATE_TRY(stage(transaction));
    for (Event& event : DescribeChanges(transaction.StagedKeys(), Now())) {
      event.author = author_;
      QUORATE_TRY(stage_event_(transaction, std::move(event)));
    }
    return Ok();
  };
  return txn::StatusOf(txn::RunTransaction(
      meta_, {.actor = by_, .isolation = txn::Isolation::kSerializable}, check_and_stage));
}

Status AccessChanges::RunSetting(std::string_view scope, const Stage& stage) {
  return Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(stage(transaction));
    return StagePreparation(transaction, meta_, table_, scope);
  });
}

Status AccessChanges::CheckWayInRemains(txn::Transaction& transaction, std::string_view lost,
                                        std::string_view what) const {
  if (may_lock_out_) {
    return Ok();
  }
  WayIn before(Now());
  WayIn after(Now());
  for (const Key::Kind kind : {Key::Kind::kUser, Key::Kind::kToken}) {
    QUORATE_TRY(
        transaction.ForEachKey(KeyPrefix(kind), [&](std::string_view key, std::string_view value) {
          before.Add(key, value);
          if (key != lost) {
            after.Add(key, value);
          }
          return true;
        }));
  }
  if (after.Best() == before.Best()) {
    return Ok();
  }
  return Error(
      Code::kInvalidArgument,
      fmt::format(
          "without {}, no administrator could manage this server{}. First give one a token "
          "with all rights (the level admin) and the scope *{}, or use the administrator's socket",
          what, after.Best() == WayIn::Kind::kNone ? "" : " after the other tokens have expired",
          before.Best() == WayIn::Kind::kLasting ? " that does not expire" : ""));
}

// Afterwards the table may answer for the transaction, which conflicts with any newer change of a token.
Status AccessChanges::DeclareTokensRead(txn::Transaction& transaction) const {
  if (!check_caller_) {  // Otherwise that has waited.
    QUORATE_TRY(txn::AwaitSnapshot(meta_));
  }
  return transaction.DeclareKeyPrefixRead(KeyPrefix(Key::Kind::kToken));
}

Status AccessChanges::StageToken(txn::Transaction& transaction, const Token& record,
                                 std::string_view token) const {
  QUORATE_TRY(DeclareTokensRead(transaction));
  TokenRoom room = table_.FindRoomForToken(record.user);
  if (room.is_full) {
    return Error(Code::kResourceExhausted,
                 fmt::format("{} has {} tokens. Revoke some", record.user, kTokensMax));
  }
  if (const std::string same = table_.FindKeyOfToken(record.user, record.name);
      !same.empty() && !std::ranges::contains(room.displaced, same)) {
    return Error(Code::kAlreadyExists,
                 fmt::format("{} has a token {} already", record.user, record.name));
  }
  QUORATE_TRY(RemoveAll(transaction, std::move(room.displaced)));
  return Put(transaction, KeyOfToken(token), Encode(record));
}

Result<std::string> AccessChanges::CreateUser(const NewUser& user) {
  const std::string name = QUORATE_TRY(ParseName(user.name));
  Token record{.user = name, .name = {}, .created_unix = Now(), .expires_unix = ExpiryOf(0)};
  std::string token;
  if (!user.token.empty()) {
    record.name = QUORATE_TRY(ParseName(user.token));
    token = MakeToken(random_);
  }
  const Status created = Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(CheckNameIsFree(transaction, name));
    const auto users = QUORATE_TRY(FindKeys(transaction, KeyPrefix(Key::Kind::kUser)));
    if (users.empty() && (!user.administrator || token.empty())) {
      return Error(Code::kInvalidArgument,
                   "the first user must be an administrator with a token, because only an "
                   "administrator can create more users");
    }
    QUORATE_TRY(Put(transaction, UserKey(name),
                    Encode(User{.robot = user.robot,
                                .administrator = user.administrator,
                                .created_unix_micros = clock_.Now().count()})));
    return token.empty() ? Ok() : StageToken(transaction, record, token);
  });
  return created ? Result<std::string>(std::move(token)) : created.error();
}

// The last administrator cannot be deleted, so this succeeds once in the life of a cluster.
Result<bool> AccessChanges::CreateFirstAdministrator(std::string_view user,
                                                     std::string_view token) {
  const std::string name = QUORATE_TRY(ParseName(user));
  QUORATE_CHECK(MayBeChosenToken(token));
  bool is_first = false;
  QUORATE_TRY(Run([&](txn::Transaction& transaction) -> Status {
    is_first = QUORATE_TRY(FindKeys(transaction, KeyPrefix(Key::Kind::kUser))).empty();
    if (!is_first) {
      return transaction.Abort();
    }
    QUORATE_TRY(CheckNameIsFree(transaction, name));
    QUORATE_TRY(
        Put(transaction, UserKey(name),
            Encode(User{.administrator = true, .created_unix_micros = clock_.Now().count()})));
    return StageToken(transaction, {.user = name, .name = "first", .created_unix = Now()}, token);
  }));
  return is_first;
}

Status AccessChanges::ResumeUser(std::string_view user) {
  const std::string name = QUORATE_TRY(ParseName(user));
  return Run([&](txn::Transaction& transaction) -> Status {
    User record = QUORATE_TRY(FindUser(transaction, name));
    record.suspended = false;
    return Put(transaction, UserKey(name), Encode(record));
  });
}

Status AccessChanges::SetAdministrator(std::string_view user, bool administrator) {
  const std::string name = QUORATE_TRY(ParseName(user));
  return Run([&](txn::Transaction& transaction) -> Status {
    User record = QUORATE_TRY(FindUser(transaction, name));
    if (!administrator) {
      QUORATE_TRY(CheckOtherAdministrator(transaction, name));
      QUORATE_TRY(CheckWayInRemains(transaction, UserKey(name).Encode(), name));
    }
    record.administrator = administrator;
    return Put(transaction, UserKey(name), Encode(record));
  });
}

Status AccessChanges::DeleteUser(std::string_view user) {
  const std::string name = QUORATE_TRY(ParseName(user));
  return Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(FindUser(transaction, name));
    QUORATE_TRY(CheckOtherAdministrator(transaction, name));
    QUORATE_TRY(CheckWayInRemains(transaction, UserKey(name).Encode(), name));
    QUORATE_TRY(DeclareTokensRead(transaction));
    QUORATE_TRY(RemoveAll(transaction, table_.KeysOfTokens(name)));
    for (const auto& [key, signing_key] : QUORATE_TRY(FindSigningKeys(transaction, name))) {
      QUORATE_TRY(Remove(transaction, key));
    }
    for (const auto& [key, ssh_key] : QUORATE_TRY(FindSshKeys(transaction, name))) {
      QUORATE_TRY(Remove(transaction, key));
    }
    QUORATE_TRY(RemoveSubject(transaction, name));
    QUORATE_TRY(StageDisowning(transaction, name));
    return Remove(transaction, UserKey(name).Encode());
  });
}

Status AccessChanges::CreateGroup(std::string_view group) {
  const std::string name = QUORATE_TRY(ParseName(group));
  return Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(CheckNameIsFree(transaction, name));
    return Put(transaction, GroupKey(name), EncodeTime(clock_.Now().count()));
  });
}

Status AccessChanges::DeleteGroup(std::string_view group) {
  const std::string name = QUORATE_TRY(ParseName(group));
  return Run([&](txn::Transaction& transaction) -> Status {
    if (!QUORATE_TRY(Has(transaction, GroupKey(name)))) {
      return Missing("group", name);
    }
    QUORATE_TRY(RemoveSubject(transaction, name));
    return Remove(transaction, GroupKey(name).Encode());
  });
}

Status AccessChanges::AddMember(std::string_view group, std::string_view user) {
  const Key member{.kind = Key::Kind::kMember,
                   .first = QUORATE_TRY(ParseName(group)),
                   .second = QUORATE_TRY(ParseName(user))};
  return Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(FindUser(transaction, member.second));
    if (!QUORATE_TRY(Has(transaction, GroupKey(member.first)))) {
      return Missing("group", member.first);
    }
    return Put(transaction, member, EncodeTime(clock_.Now().count()));
  });
}

Status AccessChanges::RemoveMember(std::string_view group, std::string_view user) {
  const Key member{.kind = Key::Kind::kMember,
                   .first = QUORATE_TRY(ParseName(group)),
                   .second = QUORATE_TRY(ParseName(user))};
  return Run(
      Removal(member, Missing("member", fmt::format("{} of {}", member.second, member.first))));
}

Status AccessChanges::Grant(std::string_view subject, std::string_view scope, Level level) {
  const Key grant{.kind = Key::Kind::kGrant,
                  .first = QUORATE_TRY(ParseName(subject)),
                  .second = QUORATE_TRY(ParseScope(scope))};
  if (grant.first == kAnonymous && level > Level::kRead) {
    return Error(Code::kInvalidArgument, "anonymous can only read");
  }
  if (level == Level::kNone) {
    return Run(
        Removal(grant, Missing("grant", fmt::format("for {} on {}", grant.first, grant.second))));
  }
  return RunSetting(grant.second, [&](txn::Transaction& transaction) -> Status {
    const bool known = grant.first == kAnonymous || grant.first == kAuthenticated ||
                       QUORATE_TRY(Has(transaction, UserKey(grant.first))) ||
                       QUORATE_TRY(Has(transaction, GroupKey(grant.first)));
    return known ? Put(transaction, grant, Encode(level))
                 : Status(Missing("user or group", grant.first));
  });
}

std::int64_t AccessChanges::ExpiryOf(std::int64_t wanted) const {
  return wanted == 0 || (caller_expires_ != 0 && caller_expires_ < wanted) ? caller_expires_
                                                                           : wanted;
}

Result<std::string> AccessChanges::CreateToken(const NewToken& token) {
  const Token record{.user = QUORATE_TRY(ParseName(token.user)),
                     .name = QUORATE_TRY(ParseName(token.name)),
                     .level_max = token.level_max,
                     .scope = QUORATE_TRY(ParseScope(token.scope)),
                     .created_unix = Now(),
                     .expires_unix = ExpiryOf(token.expires_unix),
                     .refs = token.refs};
  if (token.expires_unix < 0 || token.expires_unix > kExpiryMax) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("a token expires between 1 and {} seconds after 1970, or never", kExpiryMax));
  }
  if (record.level_max == Level::kNone) {
    return Error(Code::kInvalidArgument, "a token needs at least the level read");
  }
  std::string text = MakeToken(random_);
  const Status created = RunSetting(record.scope, [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(FindUser(transaction, record.user));
    return StageToken(transaction, record, text);
  });
  return created ? Result<std::string>(std::move(text)) : created.error();
}

Status AccessChanges::RevokeToken(std::string_view user, std::string_view name) {
  const std::string owner = QUORATE_TRY(ParseName(user));
  const std::string wanted = QUORATE_TRY(ParseName(name));
  return Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(DeclareTokensRead(transaction));
    const std::string key = table_.FindKeyOfToken(owner, wanted);
    if (key.empty()) {
      return Missing("token", fmt::format("{} of {}", wanted, owner));
    }
    // Other revocations need not conflict with every change of a user.
    if (QUORATE_TRY(FindUser(transaction, owner)).administrator) {
      QUORATE_TRY(CheckWayInRemains(transaction, key, "the token " + wanted));
    }
    return Remove(transaction, key);
  });
}

Result<std::string> AccessChanges::StartSession(const Session& session,
                                                const std::vector<std::string>& displaced) {
  std::string secret = MakeSecret(random_);
  const Status started = Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(RemoveAll(transaction, displaced));
    return Put(transaction, KeyOfSession(secret), Encode(session));
  });
  return started ? Result<std::string>(std::move(secret)) : started.error();
}

Status AccessChanges::EndSession(const std::string& key) {
  return Run([&key](txn::Transaction& transaction) { return Remove(transaction, key); });
}

Status AccessChanges::AddKey(std::string_view user, std::string_view name, std::string_view line,
                             std::int64_t expires_unix) {
  const PublicKey key = QUORATE_TRY(ParsePublicKey(line));
  const SshKey record{.user = QUORATE_TRY(ParseName(user)),
                      .name = QUORATE_TRY(ParseName(name)),
                      .type = key.type,
                      .blob = key.blob,
                      .created_unix = Now(),
                      .expires_unix = expires_unix};
  const Key place{.kind = Key::Kind::kSshKey, .first = Sha256(key.blob).ToHex()};
  return Run([&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(FindUser(transaction, record.user));
    const auto others = QUORATE_TRY(FindSshKeys(transaction, record.user));
    for (const auto& [stored, other] : others) {
      if (other.blob == record.blob) {
        return Error(Code::kAlreadyExists,
                     fmt::format("the key is in use: {} has it as {}. To renew it, remove it first",
                                 other.user, other.name));
      }
    }
    if (QUORATE_TRY(Has(transaction, place))) {
      return Error(Code::kAlreadyExists, "the key is in use: two users cannot share a key");
    }
    if (others.size() >= kSshKeysMax) {
      return Error(Code::kResourceExhausted,
                   fmt::format("{} has {} keys, which is the limit", record.user, kSshKeysMax));
    }
    for (const auto& [stored, other] : others) {
      if (other.name == record.name) {
        return Error(Code::kAlreadyExists,
                     fmt::format("{} has a key {} already", record.user, record.name));
      }
    }
    return Put(transaction, place, Encode(record));
  });
}

Status AccessChanges::RemoveKey(std::string_view user, std::string_view name) {
  const std::string owner = QUORATE_TRY(ParseName(user));
  const std::string wanted = QUORATE_TRY(ParseName(name));
  return Run([&](txn::Transaction& transaction) -> Status {
    for (const auto& [stored, key] : QUORATE_TRY(FindSshKeys(transaction, owner))) {
      if (key.name == wanted) {
        return Remove(transaction, stored);
      }
    }
    return Missing("key", fmt::format("{} of {}", wanted, owner));
  });
}

Status AccessChanges::AddSigningKey(std::string_view name, const SigningKey& key) {
  const Key place{.kind = Key::Kind::kSigningKey, .first = QUORATE_TRY(ParseName(name))};
  return Run([&](txn::Transaction& transaction) -> Status {
    if (!QUORATE_TRY(AboutField("robot", FindUser(transaction, key.user), Code::kNotFound)).robot) {
      return FieldError("robot", fmt::format("{} is not a robot", key.user));
    }
    if (QUORATE_TRY(Has(transaction, place))) {
      return FieldError("name", fmt::format("there is a signing key {} already", place.first),
                        Code::kAlreadyExists);
    }
    if (QUORATE_TRY(FindKeys(transaction, KeyPrefix(place.kind))).size() >= kSigningKeysMax) {
      return Error(
          Code::kResourceExhausted,
          fmt::format("the server has {} signing keys, which is the limit", kSigningKeysMax));
    }
    return Put(transaction, place, Encode(key));
  });
}

Status AccessChanges::RemoveSigningKey(std::string_view name) {
  const Key key{.kind = Key::Kind::kSigningKey, .first = QUORATE_TRY(ParseName(name))};
  return Run(Removal(key, Missing("signing key", key.first)));
}

// The epoch exceeds that of every hook in the snapshot, so no entry that precedes this transaction has it.
template <class Hook>
void AccessChanges::SetStart(const txn::Transaction& transaction, Hook& hook) const {
  // A leader whose clock is further behind uses the time of the other nodes.
  constexpr std::chrono::seconds kClockDifferenceMax(60);
  const HookStart start = choose_hook_start_();
  const std::chrono::seconds margin =
      start == HookStart::kEarlierTime ? kClockDifferenceMax : std::chrono::seconds(0);
  hook.created_unix_micros = (clock_.Now() - margin).count();
  hook.epoch = start == HookStart::kEpoch ? transaction.snapshot().lsn().Next().value : 0;
}

Status AccessChanges::AddWebhook(std::string_view name, const Webhook& webhook) {
  const Key key{.kind = Key::Kind::kWebhook, .first = QUORATE_TRY(ParseName(name))};
  QUORATE_TRY(CheckWebhookSize(webhook));
  Webhook record = webhook;
  record.scope = QUORATE_TRY(ParseScope(webhook.scope));
  return RunSetting(record.scope, [&](txn::Transaction& transaction) -> Status {
    if (QUORATE_TRY(Has(transaction, key))) {
      return Error(Code::kAlreadyExists, fmt::format("there is a webhook {} already", key.first));
    }
    SetStart(transaction, record);
    return Put(transaction, key, Encode(record));
  });
}

Status AccessChanges::ReplaceWebhook(std::string_view name, const Webhook& former,
                                     const Webhook& changed) {
  const Key key{.kind = Key::Kind::kWebhook, .first = QUORATE_TRY(ParseName(name))};
  QUORATE_TRY(CheckWebhookSize(changed));
  return Run([&](txn::Transaction& transaction) -> Status {
    const auto value = QUORATE_TRY(transaction.FindKey(key.Encode()));
    if (!value) {
      return Missing("webhook", key.first);
    }
    const std::string stored = Encode(QUORATE_TRY(DecodeWebhook(*value)));
    if (stored != Encode(former) && stored != Encode(changed)) {
      return Error(Code::kConflict,
                   fmt::format("webhook {} was changed meanwhile; try again", key.first));
    }
    return Put(transaction, key, Encode(changed));
  });
}

Status AccessChanges::RemoveWebhook(std::string_view name) {
  const Key key{.kind = Key::Kind::kWebhook, .first = QUORATE_TRY(ParseName(name))};
  return Run(Removal(key, Missing("webhook", key.first)));
}

Status AccessChanges::SetScript(std::string_view event, std::string_view scope, std::string text,
                                bool skips_refused) {
  const Key key = QUORATE_TRY(KeyOfScript(event, scope));
  QUORATE_TRY(CheckScript(text));
  Script record{.text = std::move(text), .created_unix_micros = 0, .skips_refused = skips_refused};
  return RunSetting(key.second, [&](txn::Transaction& transaction) -> Status {
    // A corrected `post-receive` continues with the pushes for which the former text failed.
    const auto stored = QUORATE_TRY(transaction.FindKey(key.Encode()));
    const Result<Script> former = DecodeScript(stored.value_or(""));
    if (stored && former) {
      record.created_unix_micros = former->created_unix_micros;
      record.epoch = former->epoch;
    } else if (event == "post-receive") {
      SetStart(transaction, record);
    } else {
      record.created_unix_micros = clock_.Now().count();
    }
    return Put(transaction, key, Encode(record));
  });
}

Status AccessChanges::RemoveScript(std::string_view event, std::string_view scope) {
  const Key key = QUORATE_TRY(KeyOfScript(event, scope));
  return Run(Removal(key, Missing("hook", fmt::format("{} for {}", key.first, key.second))));
}

Status AccessChanges::SetQuota(std::string_view scope, const Quota& quota) {
  return Run([&](txn::Transaction& transaction) {
    return Put(transaction, KeyOfQuota(scope), Encode(quota));
  });
}

Status AccessChanges::RemoveQuota(std::string_view scope) {
  const Key key = KeyOfQuota(scope);
  return Run(Removal(key, Missing("quota for", key.first)));
}

Status AccessChanges::CreateSigningKey() {
  return Run([this](txn::Transaction& transaction) -> Status {
    if (QUORATE_TRY(transaction.FindKey(kSigningKey))) {
      return Ok();
    }
    return transaction.StageKey(std::string(kSigningKey), std::nullopt, MakeToken(random_));
  });
}

Status AccessChanges::NoteUses(const std::vector<std::string>& keys) {
  const std::int64_t today = Now() / kDaySeconds;
  return Run([&](txn::Transaction& transaction) -> Status {
    for (const std::string& key : keys) {
      const auto value = QUORATE_TRY(transaction.FindKey(key));
      Result<Token> token = DecodeToken(value.value_or(""));
      if (value && token && IsNewDayOfUse(*token, today)) {
        token->used_day = today;
        QUORATE_TRY(transaction.StageKey(key, std::nullopt, Encode(*token)));
      }
    }
    return Ok();
  });
}

}  // namespace quorate::access
