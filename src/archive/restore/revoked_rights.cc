#include "archive/restore/revoked_rights.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "access/expiry.h"
#include "access/mirrors.h"
#include "access/names.h"
#include "access/ownership.h"
#include "access/records.h"
#include "access/rule_records.h"
#include "archive/contents/contents.h"
#include "archive/restore/tightened_rules.h"

namespace quorate::archive {
namespace {

// Returns nullopt if the record is absent or cannot be read. Neither case gives any rights.
template <class Record>
std::optional<Record> FindRecord(const ServerRecords& records, const access::Key& key,
                                 Result<Record> (*decode)(std::string_view)) {
  const auto found = records.find(key.Encode());
  if (found == records.end()) {
    return std::nullopt;
  }
  Result<Record> record = decode(found->second);
  return record ? std::optional(*std::move(record)) : std::nullopt;
}

Variables FindRuleVariables(const ServerRecords& records, const access::Key& key) {
  Variables variables;
  if (const auto found = records.find(key.Encode()); found != records.end()) {
    for (git::ConfigEntry& entry : access::DecodeRuleVariables(found->second)) {
      variables[entry.name] = std::move(entry.values);
    }
  }
  return variables;
}

class RightsComparison {
 public:
  RightsComparison(const ServerRecords& moment, const ServerRecords& later,
                   const LastStates& deleted, std::int64_t now_unix)
      : moment_(moment), later_(later), now_unix_(now_unix) {
    const std::map<RepositoryKey, std::string> names = FindRepositoryNames(later);
    for (const auto& [repository, name] : FindRepositoryNames(moment)) {
      if (const auto present = names.find(repository); present != names.end()) {
        const auto mirrors = later.find(access::KeyOfMirrors(present->second).Encode());
        fates_[name] = {.name = present->second,
                        .mirrors = mirrors == later.end() ? "" : mirrors->second};
      } else if (const auto last = deleted.find(repository); last != deleted.end()) {
        fates_[name] = {.name = FollowFormerName(last->second.name),
                        .mirrors = last->second.mirrors};
      }
    }
  }

  // Returns nullopt if the record stays as it is.
  std::optional<Revoked> Compare(const access::Key& key) const;

 private:
  using Key = access::Key;
  using Kind = access::Key::Kind;
  using Verdict = std::optional<Revoked>;

  static Verdict Gone(std::string right) { return Revoked{.rights = {std::move(right)}}; }

  std::string FollowFormerName(const std::string& name) const {
    const auto present = later_.find(access::KeyOfFormerName(name).Encode());
    return present == later_.end() ? name : present->second;
  }

  // A rename moves the records of exactly one name.
  std::string FollowScope(const std::string& scope) const {
    const auto fate = fates_.find(scope);
    return fate == fates_.end() ? FollowFormerName(scope) : fate->second.name;
  }

  // A later user or group of the same name is another one.
  bool Remains(const std::string& subject) const {
    const Key user{.kind = Kind::kUser, .first = subject};
    if (const auto before = FindRecord(moment_, user, &access::DecodeUser)) {
      const auto after = FindRecord(later_, user, &access::DecodeUser);
      return after &&
             access::IsSameCreation(before->created_unix_micros, after->created_unix_micros);
    }
    const Key group{.kind = Kind::kGroup, .first = subject};
    if (const auto before = FindRecord(moment_, group, &access::DecodeTime)) {
      const auto after = FindRecord(later_, group, &access::DecodeTime);
      return after && access::IsSameCreation(*before, *after);
    }
    return subject == access::kAnonymous || subject == access::kAuthenticated;
  }

  // The user who has adopted a webhook or a mirror may be newer than the moment.
  bool IsLeftOut(const std::string& owner) const {
    const std::optional<std::string> user = access::FindPresentOwner(owner);
    return user && later_.contains(Key{.kind = Kind::kUser, .first = *user}.Encode()) &&
           !Remains(*user);
  }

  Verdict CompareUser(const Key& key) const {
    std::optional<access::User> user = FindRecord(moment_, key, &access::DecodeUser);
    const std::optional<access::User> after = FindRecord(later_, key, &access::DecodeUser);
    if (!user || !after || !Remains(key.first)) {
      return Gone("user " + key.first);
    }
    std::vector<std::string> rights;
    if (user->administrator && !after->administrator) {
      user->administrator = false;
      rights.push_back(fmt::format("{} as an administrator", key.first));
    }
    const bool is_suspended = after->suspended && !user->suspended;
    const bool is_rebound =
        !user->issuer.empty() && (user->issuer != after->issuer || user->subject != after->subject);
    if (is_suspended || is_rebound) {  // Only a sign-in with that account ends a suspension.
      user->suspended = user->suspended || is_suspended;
      user->issuer = after->issuer;
      user->subject = after->subject;
      user->client_id = after->client_id;
      rights.push_back(
          is_suspended ? fmt::format("the tokens and keys of {}, until the next sign-in", key.first)
                       : fmt::format("the former account of {} at the provider", key.first));
    }
    return rights.empty() ? Verdict() : Revoked{.value = access::Encode(*user), .rights = rights};
  }

  Verdict CompareMember(const Key& key) const {
    return later_.contains(key.Encode()) && Remains(key.first) && Remains(key.second)
               ? Verdict()
               : Gone(fmt::format("{} as a member of {}", key.second, key.first));
  }

  Verdict CompareGrant(const Key& key) const {
    const std::optional<access::Level> level = FindRecord(moment_, key, &access::DecodeGrant);
    const Key moved{.kind = key.kind, .first = key.first, .second = FollowScope(key.second)};
    const std::optional<access::Level> after =
        Remains(key.first) ? FindRecord(later_, moved, &access::DecodeGrant) : std::nullopt;
    if (!level || (after && *after >= *level)) {
      return std::nullopt;
    }
    const std::string right =
        fmt::format("grant of {} on {} to {}", access::LevelName(*level), key.second, key.first);
    if (!after) {
      return Gone(right);
    }
    return Revoked{.value = access::Encode(*after),
                   .rights = {fmt::format("{}, who keeps {}", right, access::LevelName(*after))}};
  }

  Verdict CompareToken(const Key& key) const {
    const std::optional<access::Token> token = FindRecord(moment_, key, &access::DecodeToken);
    if (!token || (later_.contains(key.Encode()) && Remains(token->user))) {
      return std::nullopt;
    }
    // The server removes expired tokens by itself. The record goes all the same, because this clock may be ahead.
    return access::HasExpired(*token, now_unix_)
               ? Revoked()
               : Gone(fmt::format("token {} of {}", token->name, token->user));
  }

  // The same key may have been removed and added again, also by another user.
  Verdict CompareSshKey(const Key& key) const {
    const auto before = FindRecord(moment_, key, &access::DecodeSshKey);
    const auto after = FindRecord(later_, key, &access::DecodeSshKey);
    if (!before) {
      return std::nullopt;
    }
    const std::string right = fmt::format("key {} of {}", before->name, before->user);
    if (!after || after->user != before->user || !Remains(before->user)) {
      return Gone(right);
    }
    const bool ends_earlier =
        after->expires_unix != 0 &&
        (before->expires_unix == 0 || after->expires_unix < before->expires_unix);
    return ends_earlier ? Revoked{.value = access::Encode(*after),
                                  .rights = {"the longer validity of " + right}}
                        : Verdict();
  }

  Verdict CompareSigningKey(const Key& key) const {
    const auto before = FindRecord(moment_, key, &access::DecodeSigningKey);
    const auto after = FindRecord(later_, key, &access::DecodeSigningKey);
    return !before || (after && after->web_key == before->web_key && after->user == before->user &&
                       Remains(before->user))
               ? Verdict()
               : Gone(fmt::format("signing key {} of {}", key.first, before->user));
  }

  // A new URL may be an intruder's, and the former one may be what was revoked, so neither is restored.
  Verdict CompareWebhook(const Key& key) const {
    const auto before = FindRecord(moment_, key, &access::DecodeWebhook);
    if (!before) {
      return std::nullopt;
    }
    auto kept = FindRecord(later_, key, &access::DecodeWebhook);
    const std::string scope = FollowScope(before->scope);
    if (!kept || kept->url != before->url || !access::Covers(kept->scope, scope)) {
      return Gone("webhook " + key.first);
    }
    kept->scope = before->scope;
    kept->created_unix_micros = before->created_unix_micros;
    kept->epoch = before->epoch;
    if (IsLeftOut(kept->owner)) {
      access::Disown(*kept);
    }
    Revoked revoked{.value = access::Encode(*kept)};
    if (access::AwaitsAdoption(*kept) && !access::AwaitsAdoption(*before)) {
      revoked.rights.push_back(fmt::format("webhook {}, until a user adopts it", key.first));
    }
    if (kept->secret != before->secret || kept->authorization != before->authorization) {
      revoked.rights.push_back("the former secrets of webhook " + key.first);
    }
    return revoked.value == access::Encode(*before) ? Verdict() : revoked;
  }

  // The other hooks decide about pushes, so their removal has taken no right away.
  Verdict CompareScript(const Key& key) const {
    const auto before = FindRecord(moment_, key, &access::DecodeScript);
    const Key moved{.kind = key.kind, .first = key.first, .second = FollowScope(key.second)};
    const auto after = FindRecord(later_, moved, &access::DecodeScript);
    return key.first != "post-receive" || !before || (after && after->text == before->text)
               ? Verdict()
               : Gone(fmt::format("hook {} for {}", key.first, key.second));
  }

  // A pull mirror sends nothing, so it stays.
  Verdict CompareMirrors(const Key& key) const {
    using Mirrors = std::vector<access::Mirror>;
    const auto fate = fates_.find(key.first);
    const Mirrors before = FindRecord(moment_, key, &access::DecodeMirrors).value_or(Mirrors());
    const auto decoded = access::DecodeMirrors(fate == fates_.end() ? "" : fate->second.mirrors);
    const Mirrors after = decoded ? *decoded : Mirrors();
    Mirrors kept;
    Revoked revoked;
    for (const access::Mirror& mirror : before) {
      const auto same = std::ranges::find(after, mirror.id, &access::Mirror::id);
      if (!mirror.pushes) {
        kept.push_back(mirror);
      } else if (same != after.end() && same->url == mirror.url) {
        access::Mirror& later = kept.emplace_back(*same);
        if (IsLeftOut(later.added_by)) {
          access::Disown(later);
        }
        if (access::AwaitsAdoption(later) && !access::AwaitsAdoption(mirror)) {
          revoked.rights.push_back(
              fmt::format("push mirror {} of {}, until a user adopts it", mirror.name, key.first));
        }
      } else {
        revoked.rights.push_back(fmt::format("push mirror {} of {}", mirror.name, key.first));
      }
    }
    revoked.value = kept.empty() ? std::nullopt : std::optional(access::Encode(kept));
    return access::Encode(kept) == access::Encode(before) ? Verdict() : revoked;
  }

  Verdict CompareRules(const Key& key) const {
    Variables variables = FindRuleVariables(moment_, key);
    TightenedRules tightened = FindTightenedRules(variables, FindRuleVariables(later_, key));
    if (tightened.rights.empty()) {
      return std::nullopt;
    }
    tightened.changes.merge(variables);
    for (std::string& right : tightened.rights) {
      right += " in " + key.first;
    }
    return Revoked{.value = access::EncodeRuleVariables(tightened.changes),
                   .rights = tightened.rights};
  }

  const ServerRecords& moment_;
  const ServerRecords& later_;
  const std::int64_t now_unix_;
  std::map<std::string, LastState> fates_;  // By the name that a repository had at the moment.
};

// Without a default, so that the compiler demands a decision for each new kind.
std::optional<Revoked> RightsComparison::Compare(const access::Key& key) const {
  switch (key.kind) {
    case Kind::kUser:
      return CompareUser(key);
    case Kind::kGroup:
      return Remains(key.first) ? Verdict() : Gone("group " + key.first);
    case Kind::kMember:
      return CompareMember(key);
    case Kind::kGrant:
      return CompareGrant(key);
    case Kind::kToken:
      return CompareToken(key);
    case Kind::kSshKey:
      return CompareSshKey(key);
    case Kind::kSigningKey:
      return CompareSigningKey(key);
    case Kind::kWebhook:
      return CompareWebhook(key);
    case Kind::kScript:
      return CompareScript(key);
    case Kind::kMirrors:
      return CompareMirrors(key);
    case Kind::kRules:
      return CompareRules(key);
    case Kind::kStorage:
    case Kind::kFormerName:
    case Kind::kPreparedName:
    case Kind::kQuota:
    case Kind::kSession:  // No manifest has one.
      break;
  }
  return std::nullopt;
}

}  // namespace

std::map<RepositoryKey, std::string> FindRepositoryNames(const ServerRecords& records) {
  std::map<RepositoryKey, std::string> names;
  for (auto record = records.lower_bound(std::string(kRepositoryKeys));
       record != records.end() && record->first.starts_with(kRepositoryKeys); ++record) {
    const auto parsed = ParseRepository(record->first, record->second);
    if (const auto one = parsed ? *parsed : std::nullopt) {
      names[{one->partition, one->identity.random}] = one->name;
    }
  }
  return names;
}

std::map<std::string, Revoked> FindRevoked(const ServerRecords& moment, const ServerRecords& later,
                                           const LastStates& deleted, std::int64_t now_unix) {
  const RightsComparison comparison(moment, later, deleted, now_unix);
  std::map<std::string, Revoked> found;
  const auto compare = [&](const std::string& key) {
    const std::optional<access::Key> parsed = access::ParseKey(key);
    if (std::optional<Revoked> revoked = parsed ? comparison.Compare(*parsed) : std::nullopt) {
      found.emplace(key, *std::move(revoked));
    }
  };
  for (const auto& [key, value] : moment) {
    compare(key);
  }
  // Rules are the only records whose addition takes a right away.
  const std::string rules = access::KeyPrefix(access::Key::Kind::kRules);
  for (auto record = later.lower_bound(rules);
       record != later.end() && record->first.starts_with(rules); ++record) {
    if (!moment.contains(record->first)) {
      compare(record->first);
    }
  }
  return found;
}

}  // namespace quorate::archive
