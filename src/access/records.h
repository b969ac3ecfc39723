// The records of the meta partition about users, and the keys under which they are. docs/formats/access.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/names.h"
#include "base/result.h"

namespace quorate::access {

struct User {
  bool robot = false;
  bool administrator = false;
  std::int64_t created_unix_micros = 0;
  // Of a person who signs in through a provider; otherwise empty.
  std::string issuer{};
  std::string subject{};
  std::vector<std::string> provided_groups{};  // The memberships that the last sign-in gave.
  std::string client_id{};                     // For which `subject` holds. Empty: unknown.
  bool suspended = false;  // The provider refused the last sign-in, so no token or key works.
};

// A browser that is signed in. Without `token` and `job`, a provider has authenticated the user.
struct Session {
  std::string user{};
  std::int64_t user_created_unix_micros = 0;
  std::string token{};  // The key of the token that it stands for.
  std::string job{};    // The name of the job whose identity token it stands for.
  std::int64_t expires_unix = 0;
};

// Whether two times are those of one creation. One of them may come from a record that has only whole seconds.
bool IsSameCreation(std::int64_t unix_micros, std::int64_t other);

struct Token {
  std::string user{};
  std::string name{};
  Level level_max = Level::kAdmin;
  std::string scope{kEverything};
  std::int64_t created_unix = 0;
  std::int64_t expires_unix = 0;    // 0: never.
  std::int64_t used_day = 0;        // Since 1970; 0: never.
  std::vector<std::string> refs{};  // See ref_limits.h.
};

// The public key with which a backend signs tokens for its robot (oidc/own_tokens.h).
struct SigningKey {
  std::string user{};
  std::string web_key{};
  std::string fingerprint{};
  std::int64_t created_unix = 0;
};

struct SshKey {
  std::string user{};
  std::string name{};
  std::string type{};  // "ssh-ed25519"
  std::string blob{};  // In base64.
  std::int64_t created_unix = 0;
  std::int64_t expires_unix = 0;  // 0: never.
};

// Tells another program of the pushes to some repositories (hooks/webhooks.h).
struct Webhook {
  std::string url{};
  std::string secret{};
  std::string scope{kEverything};
  std::int64_t created_unix_micros = 0;  // Distinguishes it from a later webhook of its name.
  // The user who added it, kNoOwner, or a deleted user (ownership.h). Empty: an old record has no owner.
  std::string owner{};
  bool skips_refused = false;   // An event that the receiver refuses is not sent again.
  std::string authorization{};  // The value of that header, a secret. Empty: none is sent.
  // It gets the entries of this epoch and later ones (hooks/start.h). 0: it was added before cluster version 7.
  std::uint64_t epoch = 0;
  std::string feed_after{};  // If set, it also gets the feed of events after this position.
};
// The epoch of restored webhooks and scripts. Every later one has a greater epoch.
inline constexpr std::uint64_t kFirstEpoch = 1;
// The webhook was added through the socket or before the first user, or release 0.4.0 has deleted its owner.
inline constexpr std::string_view kNoOwner = "-";

// A program that runs on the server with each push to some repositories (hooks/scripts.h).
struct Script {
  std::string text{};
  std::int64_t created_unix_micros = 0;
  bool skips_refused = false;  // As for a webhook. Only for `post-receive`.
  std::uint64_t epoch = 0;     // The same.
};

// The limits of a scope. An absent one does not apply.
struct Quota {
  std::optional<std::uint64_t> total_bytes{};
  std::optional<std::uint64_t> each_bytes{};
  std::optional<std::uint64_t> repositories{};
};

// "user/NAME", "group/NAME", "member/GROUP/USER", "grant/SUBJECT/SCOPE", "token/SHA-256",
// "ssh-key/SHA-256", "webhook/NAME", "hook/EVENT/SCOPE", "storage/NAME", "former-name/NAME", "quota/SCOPE",
// "mirrors/REPOSITORY", "secret/session/SHA-256", "rules/PREFIX", "prepared-name/NAME",
// "signing-key/NAME"
struct Key {
  enum class Kind : std::uint8_t {
    kUser,
    kGroup,
    kMember,
    kGrant,
    kToken,
    kSshKey,
    kWebhook,
    kScript,
    kStorage,     // Of GitLab. The value is its filesystem id.
    kFormerName,  // Of a repository. The value is its present name.
    kQuota,
    kMirrors,
    kSession,
    kRules,
    kPreparedName,  // See reserved_names.h. The value is empty.
    kSigningKey,
  };
  Kind kind;
  std::string first;     // What the key names first.
  std::string second{};  // Of a member, a grant and a script.

  std::string Encode() const;
};
// The catalog of the module `cluster` has a key with this prefix for each repository.
inline constexpr std::string_view kCatalogKeyPrefix = "repository/";

// Nothing: the key is of something else.
std::optional<Key> ParseKey(std::string_view key);
// What all keys of this kind begin with, or those with this first name.
std::string KeyPrefix(Key::Kind kind, std::string_view first = {});

// Of the token itself.
Key KeyOfToken(std::string_view token);
Key KeyOfSession(std::string_view secret);
Key KeyOfFormerName(std::string_view name);
Key KeyOfPreparedName(std::string_view name);
Key KeyOfQuota(std::string_view scope);

std::string Encode(const User& user);
std::string Encode(const Token& token);
std::string Encode(const Session& session);
std::string Encode(const SshKey& key);
std::string Encode(const SigningKey& key);
std::string Encode(const Webhook& webhook);
std::string Encode(const Script& script);
std::string Encode(const Quota& quota);
std::string Encode(Level grant);
std::string EncodeTime(std::int64_t created_unix_micros);  // Of a group or a member.

// kCorruption
Result<User> DecodeUser(std::string_view bytes);
Result<Token> DecodeToken(std::string_view bytes);
Result<Session> DecodeSession(std::string_view bytes);
Result<SshKey> DecodeSshKey(std::string_view bytes);
Result<SigningKey> DecodeSigningKey(std::string_view bytes);
Result<Webhook> DecodeWebhook(std::string_view bytes);
Result<Script> DecodeScript(std::string_view bytes);
Result<Quota> DecodeQuota(std::string_view bytes);
Result<Level> DecodeGrant(std::string_view bytes);
Result<std::int64_t> DecodeTime(std::string_view bytes);

}  // namespace quorate::access
