// How the changes of records become events.
#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "access/events.h"
#include "access/expiry.h"
#include "access/mirrors.h"
#include "access/records.h"
#include "access/rule_records.h"
#include "base/digest.h"
#include "git/rules/ref_protection.h"

namespace quorate::access {
namespace {

using EventDetails = nlohmann::ordered_json;

// One object of a record, at one moment.
struct Depiction {
  Event event;  // Its type is only the kind.
  EventDetails details = EventDetails::object();
  // A change of this text is an event too, but the event does not show it.
  std::string secrets{};
};
using Depictions = std::vector<Depiction>;

template <class T>
EventDetails ValueOrNull(const std::optional<T>& value) {
  return value ? EventDetails(*value) : EventDetails();
}

EventDetails ExpiryOrNull(std::int64_t unix) {
  return unix == 0 ? EventDetails() : EventDetails(unix);
}

// A receiver's token may be in any other part of its URL.
std::string HostInUrl(std::string_view url) {
  url.remove_prefix(std::min(url.find("://") + 3, url.size()));
  url = url.substr(0, url.find_first_of("/?#"));
  return std::string(url.substr(url.rfind('@') + 1));
}

Depiction Depict(const Key& key, const User& user) {
  return {{.type = "user", .name = key.first},
          {{"robot", user.robot},
           {"administrator", user.administrator},
           {"suspended", user.suspended},
           {"issuer", user.issuer},
           {"subject", user.subject}}};
}

Depiction Depict(const Key& key, Level grant) {
  return {{.type = "grant", .scope = key.second, .name = key.first}, {{"level", LevelName(grant)}}};
}

Depiction Depict(const Key& /*key*/, const Token& token) {
  return {{.type = "token", .scope = token.scope, .name = token.name, .user = token.user},
          {{"level", LevelName(token.level_max)},
           {"refs", token.refs.empty() ? EventDetails() : EventDetails(token.refs)},
           {"expires_unix", ExpiryOrNull(token.expires_unix)}},
          token.scope};
}

Depiction Depict(const Key& /*key*/, const SshKey& ssh) {
  return {{.type = "ssh_key", .name = ssh.name, .user = ssh.user},
          {{"key", ssh.type + " " + ssh.blob}, {"expires_unix", ExpiryOrNull(ssh.expires_unix)}}};
}

Depiction Depict(const Key& key, const SigningKey& signing) {
  return {{.type = "signing_key", .name = key.first, .user = signing.user},
          {{"fingerprint", signing.fingerprint}}};
}

Depiction Depict(const Key& key, const Webhook& webhook) {
  return {{.type = "webhook", .scope = webhook.scope, .name = key.first},
          {{"host", HostInUrl(webhook.url)},
           {"owner", webhook.owner},
           {"on_refusal", webhook.skips_refused ? "skip" : "retry"},
           {"feed", !webhook.feed_after.empty()}},
          Encode(webhook)};
}

Depiction Depict(const Key& key, const Script& script) {
  return {{.type = "script", .scope = key.second, .name = key.first},
          {{"sha256", Sha256(script.text).ToHex()},
           {"on_refusal", script.skips_refused ? "skip" : "retry"}}};
}

Depiction Depict(const Key& key, const Quota& quota) {
  return {{.type = "quota", .scope = key.first},
          {{"total_bytes", ValueOrNull(quota.total_bytes)},
           {"each_bytes", ValueOrNull(quota.each_bytes)},
           {"repositories", ValueOrNull(quota.repositories)}}};
}

// A record that cannot be read has no effect, so it counts as absent.
template <class Record>
Depictions DepictDecoded(const Key& key, const Result<Record>& record) {
  return record ? Depictions{Depict(key, *record)} : Depictions();
}

Depictions DepictMirrors(const Key& key, std::string_view value) {
  Depictions all;
  const Result<std::vector<Mirror>> mirrors = DecodeMirrors(value);
  for (const Mirror& mirror : mirrors ? *mirrors : std::vector<Mirror>()) {
    all.push_back({{.type = "mirror", .scope = key.first, .name = mirror.name},
                   {{"direction", mirror.pushes ? "push" : "pull"},
                    {"url", mirror.url},
                    {"refs", mirror.refs},
                    {"every_seconds", mirror.every_seconds},
                    {"lfs", !mirror.skips_lfs},
                    {"owner", mirror.added_by},
                    {"paused", mirror.paused}},
                   mirror.credential + '\0' + mirror.known_hosts});
  }
  return all;
}

Depictions DepictRules(const Key& key, std::string_view value) {
  Depictions all;
  for (const git::ConfigEntry& entry : DecodeRuleVariables(value)) {
    all.push_back({{.type = "rule", .scope = key.first, .name = entry.name},
                   {{"values", git::ValuesForPeople(entry.name, entry.values)}},
                   EncodeRuleVariables({{entry.name, entry.values}})});
  }
  return all;
}

// Without a default, so that the compiler demands a decision for each new kind.
Depictions DepictRecord(const Key& key, std::string_view value) {
  switch (key.kind) {
    case Key::Kind::kUser:
      return DepictDecoded(key, DecodeUser(value));
    case Key::Kind::kGroup:
      return {{{.type = "group", .name = key.first}}};
    case Key::Kind::kMember:
      return {{{.type = "member", .name = key.first, .user = key.second}}};
    case Key::Kind::kGrant:
      return DepictDecoded(key, DecodeGrant(value));
    case Key::Kind::kToken:
      return DepictDecoded(key, DecodeToken(value));
    case Key::Kind::kSshKey:
      return DepictDecoded(key, DecodeSshKey(value));
    case Key::Kind::kSigningKey:
      return DepictDecoded(key, DecodeSigningKey(value));
    case Key::Kind::kWebhook:
      return DepictDecoded(key, DecodeWebhook(value));
    case Key::Kind::kScript:
      return DepictDecoded(key, DecodeScript(value));
    case Key::Kind::kQuota:
      return DepictDecoded(key, DecodeQuota(value));
    case Key::Kind::kMirrors:
      return DepictMirrors(key, value);
    case Key::Kind::kRules:
      return DepictRules(key, value);
    case Key::Kind::kFormerName:  // The event of the repository covers it.
    case Key::Kind::kPreparedName:
    case Key::Kind::kStorage:
    case Key::Kind::kSession:
      break;
  }
  return {};
}

std::map<std::string, Depiction> DepictByName(const Key& key,
                                              const std::optional<std::string>& value) {
  std::map<std::string, Depiction> named;
  for (Depiction& one : value ? DepictRecord(key, *value) : Depictions()) {
    named.emplace(std::string(one.event.name), std::move(one));
  }
  return named;
}

Event EventOf(Depiction depiction, std::string_view verb) {
  depiction.event.type.append(".").append(verb);
  depiction.event.details =
      depiction.details.dump(-1, ' ', false, EventDetails::error_handler_t::replace);
  return std::move(depiction.event);
}

void AddEventsOf(const Key& key, const txn::KeyUpdate& update, std::vector<Event>& events) {
  std::map<std::string, Depiction> former = DepictByName(key, update.before);
  for (auto& [name, now] : DepictByName(key, update.value)) {
    const auto before = former.extract(name);
    if (!before) {
      events.push_back(EventOf(std::move(now), "created"));
    } else if (before.mapped().details != now.details || before.mapped().secrets != now.secrets) {
      now.details["before"] = before.mapped().details;
      events.push_back(EventOf(std::move(now), "changed"));
    }
  }
  for (auto& [name, gone] : former) {
    events.push_back(EventOf(std::move(gone), "deleted"));
  }
}

// Expired tokens make room for the new ones of their user.
bool RemovesExpiredToken(const Key& key, const txn::KeyUpdate& update, std::int64_t now_unix) {
  if (key.kind != Key::Kind::kToken || update.value || !update.before) {
    return false;
  }
  const Result<Token> token = DecodeToken(*update.before);
  return token && HasExpired(*token, now_unix);
}

}  // namespace

std::vector<Event> DescribeChanges(const std::vector<txn::KeyUpdate>& updates,
                                   std::int64_t now_unix) {
  std::vector<Event> events;
  for (const txn::KeyUpdate& update : updates) {
    if (const std::optional<Key> key = ParseKey(update.key);
        key && !RemovesExpiredToken(*key, update, now_unix)) {
      AddEventsOf(*key, update, events);
    }
  }
  // The deletion of a user or a group implies that of its grants, which may be a million.
  constexpr std::size_t kImpliedEventsMax = 5000;
  const auto is_cause = [](const Event& event) {
    return event.type == "user.deleted" || event.type == "group.deleted";
  };
  if (events.size() > kImpliedEventsMax && std::ranges::any_of(events, is_cause)) {
    std::erase_if(events, [](const Event& event) { return event.type == "grant.deleted"; });
  }
  return events;
}

}  // namespace quorate::access
