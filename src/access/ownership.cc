#include "access/ownership.h"

#include <map>
#include <utility>
#include <vector>

namespace quorate::access {
namespace {

constexpr std::string_view kDeletedOwnerPrefix = "deleted:";

// These return the new value of a record, or nullopt if `user` owns nothing in it.
std::optional<std::string> DisownWebhook(std::string_view value, std::string_view user) {
  Result<Webhook> webhook = DecodeWebhook(value);
  if (!webhook || webhook->owner != user) {
    return std::nullopt;
  }
  Disown(*webhook);
  return Encode(*webhook);
}

std::optional<std::string> DisownMirrors(std::string_view value, std::string_view user) {
  Result<std::vector<Mirror>> mirrors = DecodeMirrors(value);
  if (!mirrors) {
    return std::nullopt;
  }
  bool is_changed = false;
  for (Mirror& mirror : *mirrors) {
    if (mirror.added_by == user) {
      Disown(mirror);
      is_changed = true;
    }
  }
  return is_changed ? std::optional(Encode(*mirrors)) : std::nullopt;
}

}  // namespace

void Disown(Webhook& webhook) {
  webhook.owner.insert(0, kDeletedOwnerPrefix);
}

// Release 0.4.0 obeys `paused`, so the pause also holds during an upgrade.
void Disown(Mirror& mirror) {
  mirror.added_by.insert(0, kDeletedOwnerPrefix);
  mirror.paused = mirror.paused || mirror.pushes;
}

Status StageDisowning(txn::Transaction& transaction, std::string_view user) {
  std::map<std::string, std::string> changed;
  const auto collect = [&](Key::Kind kind, const auto& disown) {
    const auto visit = [&](std::string_view key, std::string_view value) {
      if (std::optional<std::string> disowned = disown(value, user)) {
        changed.emplace(key, *std::move(disowned));
      }
      return true;
    };
    return transaction.ForEachKey(KeyPrefix(kind), visit);
  };
  QUORATE_TRY(collect(Key::Kind::kWebhook, DisownWebhook));
  QUORATE_TRY(collect(Key::Kind::kMirrors, DisownMirrors));
  for (auto& [key, value] : changed) {
    QUORATE_TRY(transaction.StageKey(key, std::nullopt, std::move(value)));
  }
  return Ok();
}

std::optional<std::string> FindPresentOwner(std::string_view owner) {
  if (owner.empty() || owner == kNoOwner || owner.starts_with(kDeletedOwnerPrefix)) {
    return std::nullopt;
  }
  return std::string(owner);
}

std::optional<std::string> FindDeletedOwner(std::string_view owner) {
  if (!owner.starts_with(kDeletedOwnerPrefix)) {
    return std::nullopt;
  }
  return std::string(owner.substr(kDeletedOwnerPrefix.size()));
}

bool AwaitsAdoption(const Webhook& webhook) {
  return webhook.owner.starts_with(kDeletedOwnerPrefix);
}

bool AwaitsAdoption(const Mirror& mirror) {
  return mirror.pushes && mirror.paused && mirror.added_by.starts_with(kDeletedOwnerPrefix);
}

}  // namespace quorate::access
