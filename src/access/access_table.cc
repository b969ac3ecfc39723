#include "access/access_table.h"

#include <fmt/format.h>

#include <algorithm>

#include "access/mirrors.h"
#include "access/prefix_rules.h"
#include "base/bytes.h"

namespace quorate::access {
namespace {

// Replaces the record under `name`, and returns it. Without a readable `value` it removes the record, and returns null.
template <class Records, class Record>
const Record* ReplaceRecord(Records& records, const std::string& name,
                            const std::optional<std::string>& value,
                            Result<Record> (*decode)(std::string_view)) {
  records.erase(name);
  const Result<Record> record = decode(value.value_or(""));
  return value && record ? &records.emplace(name, *record).first->second : nullptr;
}

}  // namespace

void AccessTable::OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  const MutexLock lock(mutex_);
  for (const auto& [key, value, former_value] : updates) {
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
        Key::Kind::kSession, Key::Kind::kRules, Key::Kind::kPreparedName, Key::Kind::kSigningKey}) {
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

void AccessTable::Set(const std::string& key, const std::optional<std::string>& value) {
  const Key parsed = *ParseKey(key);
  name_settings_.Count(parsed.kind, FindScope(parsed, key), -1);
  SetRecord(parsed, key, value);
  name_settings_.Count(parsed.kind, FindScope(parsed, key), 1);
}

std::string_view AccessTable::FindScope(const Key& parsed, const std::string& key) const {
  const auto scope_in = [](const auto& records, const std::string& name) {
    const auto found = records.find(name);
    return found == records.end() ? std::string_view() : found->second.scope;
  };
  switch (parsed.kind) {
    case Key::Kind::kGrant: {
      const auto grants = grants_.find(parsed.first);
      const bool is_there = grants != grants_.end() && grants->second.contains(parsed.second);
      return is_there ? parsed.second : std::string_view();
    }
    case Key::Kind::kScript:
      return scripts_.contains({parsed.first, parsed.second}) ? parsed.second : std::string_view();
    case Key::Kind::kToken:
      return scope_in(tokens_, key);
    case Key::Kind::kWebhook:
      return scope_in(webhooks_, parsed.first);
    default:
      return {};
  }
}

// A record that cannot be read gives nothing to anybody.
void AccessTable::SetRecord(const Key& parsed, const std::string& key,
                            const std::optional<std::string>& value) {
  switch (parsed.kind) {
    case Key::Kind::kUser:
      ReplaceRecord(users_, parsed.first, value, DecodeUser);
      has_users_ = !users_.empty();
      break;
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
    case Key::Kind::kToken:
      SetToken(key, value);
      break;
    case Key::Kind::kSigningKey:
      ReplaceRecord(signing_keys_, parsed.first, value, DecodeSigningKey);
      break;
    case Key::Kind::kSshKey:
      ReplaceRecord(ssh_keys_, key, value, DecodeSshKey);
      break;
    case Key::Kind::kWebhook:
      ++hook_changes_;
      if (const Webhook* webhook = ReplaceRecord(webhooks_, parsed.first, value, DecodeWebhook)) {
        NoteHook(webhook->epoch);
      }
      break;
    case Key::Kind::kScript: {
      ++hook_changes_;
      Result<Script> script = DecodeScript(value.value_or(""));
      scripts_.erase({parsed.first, parsed.second});
      if (value && script) {
        NoteHook(script->epoch);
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
      ReplaceRecord(quotas_, parsed.first, value, DecodeQuota);
      break;
    case Key::Kind::kMirrors:
      SetMirrors(parsed.first, value);
      break;
    case Key::Kind::kRules:
      SetRules(parsed.first, value);
      break;
    case Key::Kind::kSession:
      ReplaceRecord(sessions_, key, value, DecodeSession);
      break;
    case Key::Kind::kPreparedName:
      name_settings_.SetPrepared(parsed.first, value.has_value());
      break;
  }
}

void AccessTable::SetToken(const std::string& key, const std::optional<std::string>& value) {
  if (const auto former = tokens_.find(key); former != tokens_.end()) {
    token_index_.Remove(former->first, former->second);
  }
  if (const Token* const token = ReplaceRecord(tokens_, key, value, DecodeToken)) {
    token_index_.Add(tokens_.find(key)->first, *token);
  }
  expiry_days_.erase(key);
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

void AccessTable::SetRules(const std::string& prefix, const std::optional<std::string>& value) {
  if (const auto former = rules_.extract(prefix)) {
    rule_bytes_ -= former.mapped()->bytes();
  }
  if (value) {
    const auto rules = std::make_shared<const PrefixRules>(prefix, *value);
    rule_bytes_ += rules->bytes();
    rules_.emplace(prefix, rules);
  }
}

InheritedRules AccessTable::RulesOf(std::string_view name) const {
  InheritedRules covering;
  const MutexLock lock(mutex_);
  if (rules_.empty()) {
    return covering;
  }
  const std::string_view present = Resolve(name);
  const std::size_t closed = StoragePrefixSize(present);
  std::vector<std::string_view> prefixes = ScopesCovering(present);
  prefixes.pop_back();
  for (const std::string_view prefix : prefixes) {
    if (const auto found = rules_.find(prefix); found != rules_.end() && prefix.size() >= closed) {
      covering.push_back(found->second);
    }
  }
  return covering;
}

std::vector<std::shared_ptr<const PrefixRules>> AccessTable::RulesWithin(
    std::string_view prefix) const {
  std::vector<std::shared_ptr<const PrefixRules>> within;
  const MutexLock lock(mutex_);
  for (auto one = prefix == kEverything ? rules_.begin() : rules_.lower_bound(prefix);
       one != rules_.end() && Covers(prefix, one->first); ++one) {
    within.push_back(one->second);
  }
  return within;
}

std::size_t AccessTable::SpareRuleBytes() const {
  const MutexLock lock(mutex_);
  return kAllRulesBytesMax - std::min(rule_bytes_, kAllRulesBytesMax);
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
  for (const std::string& key : token_index_.KeysOf(user)) {
    list.push_back(tokens_.at(key));
  }
  return list;
}

std::vector<std::string> AccessTable::KeysOfTokens(std::string_view user) const {
  const MutexLock lock(mutex_);
  return token_index_.KeysOf(user);
}

std::string AccessTable::FindKeyOfToken(std::string_view user, std::string_view name) const {
  const MutexLock lock(mutex_);
  return token_index_.KeyOf(user, name);
}

TokenRoom AccessTable::FindRoomForToken(std::string_view user) const {
  const std::int64_t now = Now();
  const MutexLock lock(mutex_);
  return token_index_.FindRoom(user, now);
}

std::map<std::string, SigningKey> AccessTable::SigningKeys() const {
  const MutexLock lock(mutex_);
  return signing_keys_;
}

std::optional<SigningKey> AccessTable::FindSigningKey(const std::string& name) const {
  const MutexLock lock(mutex_);
  const auto found = signing_keys_.find(name);
  return found == signing_keys_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<AccessTable::ScriptEntry> AccessTable::Scripts() const {
  const MutexLock lock(mutex_);
  std::vector<ScriptEntry> entries;
  entries.reserve(scripts_.size());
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

void AccessTable::NoteHook(std::uint64_t epoch) {
  hook_epoch_ = std::max(hook_epoch_.load(), epoch);
  had_hooks_ = true;
}

std::optional<std::uint64_t> AccessTable::NewestHookEpoch() const {
  return had_hooks_ ? std::optional(hook_epoch_.load()) : std::nullopt;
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

}  // namespace quorate::access
