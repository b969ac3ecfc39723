#include "access/records.h"

#include <fmt/format.h>

#include <array>

#include "base/digest.h"
#include "proto/access.pb.h"

namespace quorate::access {
namespace {

// In the order of Key::Kind.
constexpr std::array<std::string_view, 16> kPrefixes = {
    "user/",           "group/", "member/",        "grant/",       "token/", "ssh-key/",
    "webhook/",        "hook/",  "storage/",       "former-name/", "quota/", "mirrors/",
    "secret/session/", "rules/", "prepared-name/", "signing-key/"};

bool HasTwoNames(Key::Kind kind) {
  return kind == Key::Kind::kMember || kind == Key::Kind::kGrant || kind == Key::Kind::kScript;
}

Error Damaged(std::string_view what) {
  return Error(Code::kCorruption, fmt::format("the record of a {} cannot be read", what));
}

template <class Record>
Result<Record> Parse(std::string_view bytes, std::string_view what) {
  Record record;
  if (!record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Damaged(what);
  }
  return record;
}

constexpr std::int64_t kSecond = 1'000'000;

template <class Record>
void SetCreation(std::int64_t unix_micros, Record& record) {
  record.set_created_unix(unix_micros / kSecond);
  record.set_created_unix_micros(unix_micros);
}

// A record without `created_unix_micros` has only whole seconds.
template <class Record>
std::int64_t CreationOf(const Record& record) {
  return record.created_unix_micros() != 0 ? record.created_unix_micros()
                                           : record.created_unix() * kSecond;
}

std::optional<Level> LevelOf(std::uint32_t stored) {
  return stored >= static_cast<std::uint32_t>(Level::kRead) &&
                 stored <= static_cast<std::uint32_t>(Level::kAdmin)
             ? std::optional(static_cast<Level>(stored))
             : std::nullopt;
}

}  // namespace

std::string KeyPrefix(Key::Kind kind, std::string_view first) {
  std::string prefix(kPrefixes[static_cast<std::size_t>(kind)]);
  if (!first.empty()) {
    prefix += first;
    prefix += '/';
  }
  return prefix;
}

std::string Key::Encode() const {
  return HasTwoNames(kind) ? KeyPrefix(kind, first) + second : KeyPrefix(kind) + first;
}

std::optional<Key> ParseKey(std::string_view key) {
  for (std::size_t i = 0; i < kPrefixes.size(); ++i) {
    if (!key.starts_with(kPrefixes[i])) {
      continue;
    }
    const auto kind = static_cast<Key::Kind>(i);
    const std::string_view names = key.substr(kPrefixes[i].size());
    const std::size_t slash = HasTwoNames(kind) ? names.find('/') : names.size();
    if (slash == std::string_view::npos) {
      return std::nullopt;
    }
    return Key{.kind = kind,
               .first = std::string(names.substr(0, slash)),
               .second = std::string(names.substr(std::min(slash + 1, names.size())))};
  }
  return std::nullopt;
}

Key KeyOfToken(std::string_view token) {
  return {.kind = Key::Kind::kToken, .first = Sha256(token).ToHex()};
}

Key KeyOfSession(std::string_view secret) {
  return {.kind = Key::Kind::kSession, .first = Sha256(secret).ToHex()};
}

Key KeyOfFormerName(std::string_view name) {
  return {.kind = Key::Kind::kFormerName, .first = std::string(name)};
}

Key KeyOfPreparedName(std::string_view name) {
  return {.kind = Key::Kind::kPreparedName, .first = std::string(name)};
}

Key KeyOfQuota(std::string_view scope) {
  return {.kind = Key::Kind::kQuota, .first = std::string(scope)};
}

std::string Encode(const User& user) {
  proto::User record;
  record.set_robot(user.robot);
  record.set_administrator(user.administrator);
  SetCreation(user.created_unix_micros, record);
  record.set_issuer(user.issuer);
  record.set_subject(user.subject);
  record.set_client_id(user.client_id);
  record.set_suspended(user.suspended);
  record.mutable_provided_groups()->Add(user.provided_groups.begin(), user.provided_groups.end());
  return record.SerializeAsString();
}

Result<User> DecodeUser(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::User>(bytes, "user"));
  return User{.robot = record.robot(),
              .administrator = record.administrator(),
              .created_unix_micros = CreationOf(record),
              .issuer = record.issuer(),
              .subject = record.subject(),
              .provided_groups = {record.provided_groups().begin(), record.provided_groups().end()},
              .client_id = record.client_id(),
              .suspended = record.suspended()};
}

std::string Encode(const Session& session) {
  proto::BrowserSession record;
  record.set_user(session.user);
  record.set_user_created_unix_micros(session.user_created_unix_micros);
  record.set_token(session.token);
  record.set_job(session.job);
  record.set_expires_unix(session.expires_unix);
  return record.SerializeAsString();
}

Result<Session> DecodeSession(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::BrowserSession>(bytes, "session"));
  return Session{.user = record.user(),
                 .user_created_unix_micros = record.user_created_unix_micros(),
                 .token = record.token(),
                 .job = record.job(),
                 .expires_unix = record.expires_unix()};
}

bool IsSameCreation(std::int64_t unix_micros, std::int64_t other) {
  return unix_micros == other || ((unix_micros % kSecond == 0 || other % kSecond == 0) &&
                                  unix_micros / kSecond == other / kSecond);
}

std::string Encode(const Token& token) {
  proto::Token record;
  record.set_user(token.user);
  record.set_name(token.name);
  record.set_level_max(static_cast<std::uint32_t>(token.level_max));
  record.set_scope(token.scope);
  record.set_created_unix(token.created_unix);
  record.set_expires_unix(token.expires_unix);
  record.set_used_day(token.used_day);
  record.mutable_refs()->Add(token.refs.begin(), token.refs.end());
  return record.SerializeAsString();
}

Result<Token> DecodeToken(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::Token>(bytes, "token"));
  const std::optional<Level> level = LevelOf(record.level_max());
  if (!level) {
    return Damaged("token");
  }
  return Token{.user = record.user(),
               .name = record.name(),
               .level_max = *level,
               .scope = record.scope(),
               .created_unix = record.created_unix(),
               .expires_unix = record.expires_unix(),
               .used_day = record.used_day(),
               .refs = {record.refs().begin(), record.refs().end()}};
}

std::string Encode(const SigningKey& key) {
  proto::SigningKey record;
  record.set_user(key.user);
  record.set_web_key(key.web_key);
  record.set_fingerprint(key.fingerprint);
  record.set_created_unix(key.created_unix);
  return record.SerializeAsString();
}

Result<SigningKey> DecodeSigningKey(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::SigningKey>(bytes, "signing key"));
  return SigningKey{.user = record.user(),
                    .web_key = record.web_key(),
                    .fingerprint = record.fingerprint(),
                    .created_unix = record.created_unix()};
}

std::string Encode(const SshKey& key) {
  proto::SshKey record;
  record.set_user(key.user);
  record.set_name(key.name);
  record.set_type(key.type);
  record.set_blob(key.blob);
  record.set_created_unix(key.created_unix);
  record.set_expires_unix(key.expires_unix);
  return record.SerializeAsString();
}

Result<SshKey> DecodeSshKey(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::SshKey>(bytes, "key"));
  return SshKey{.user = record.user(),
                .name = record.name(),
                .type = record.type(),
                .blob = record.blob(),
                .created_unix = record.created_unix(),
                .expires_unix = record.expires_unix()};
}

std::string Encode(const Webhook& webhook) {
  proto::Webhook record;
  record.set_url(webhook.url);
  record.set_secret(webhook.secret);
  record.set_scope(webhook.scope);
  record.set_created_unix_micros(webhook.created_unix_micros);
  record.set_owner(webhook.owner);
  record.set_skips_refused(webhook.skips_refused);
  record.set_authorization(webhook.authorization);
  record.set_epoch(webhook.epoch);
  record.set_feed_after(webhook.feed_after);
  return record.SerializeAsString();
}

Result<Webhook> DecodeWebhook(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::Webhook>(bytes, "webhook"));
  return Webhook{.url = record.url(),
                 .secret = record.secret(),
                 .scope = record.scope(),
                 .created_unix_micros = record.created_unix_micros(),
                 .owner = record.owner(),
                 .skips_refused = record.skips_refused(),
                 .authorization = record.authorization(),
                 .epoch = record.epoch(),
                 .feed_after = record.feed_after()};
}

std::string Encode(const Script& script) {
  proto::Script record;
  record.set_text(script.text);
  record.set_created_unix_micros(script.created_unix_micros);
  record.set_skips_refused(script.skips_refused);
  record.set_epoch(script.epoch);
  return record.SerializeAsString();
}

Result<Script> DecodeScript(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::Script>(bytes, "hook"));
  return Script{.text = record.text(),
                .created_unix_micros = record.created_unix_micros(),
                .skips_refused = record.skips_refused(),
                .epoch = record.epoch()};
}

std::string Encode(Level grant) {
  proto::Grant record;
  record.set_level(static_cast<std::uint32_t>(grant));
  return record.SerializeAsString();
}

Result<Level> DecodeGrant(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::Grant>(bytes, "grant"));
  const std::optional<Level> level = LevelOf(record.level());
  if (!level) {
    return Damaged("grant");
  }
  return *level;
}

std::string EncodeTime(std::int64_t created_unix_micros) {
  proto::Since record;
  SetCreation(created_unix_micros, record);
  return record.SerializeAsString();
}

Result<std::int64_t> DecodeTime(std::string_view bytes) {
  return CreationOf(QUORATE_TRY(Parse<proto::Since>(bytes, "group")));
}

std::string Encode(const Quota& quota) {
  proto::Quota record;
  if (quota.total_bytes) {
    record.set_total_bytes(*quota.total_bytes);
  }
  if (quota.each_bytes) {
    record.set_each_bytes(*quota.each_bytes);
  }
  if (quota.repositories) {
    record.set_repositories(*quota.repositories);
  }
  return record.SerializeAsString();
}

Result<Quota> DecodeQuota(std::string_view bytes) {
  const auto record = QUORATE_TRY(Parse<proto::Quota>(bytes, "quota"));
  const auto limit = [](bool is_set, std::uint64_t value) {
    return is_set ? std::optional(value) : std::nullopt;
  };
  return Quota{.total_bytes = limit(record.has_total_bytes(), record.total_bytes()),
               .each_bytes = limit(record.has_each_bytes(), record.each_bytes()),
               .repositories = limit(record.has_repositories(), record.repositories())};
}

}  // namespace quorate::access
