#include "archive/restore/hook_positions.h"

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "access/names.h"
#include "access/records.h"
#include "hooks/target.h"

namespace quorate::archive {
namespace {

// Returns the name and the settings of a hook, or nullopt if the record is not a readable one.
std::optional<std::pair<std::string, access::Webhook>> ParseHook(std::string_view key,
                                                                 std::string_view value) {
  const std::optional<access::Key> parsed = access::ParseKey(key);
  if (parsed && parsed->kind == access::Key::Kind::kWebhook) {
    if (Result<access::Webhook> webhook = access::DecodeWebhook(value)) {
      return std::pair(parsed->first, *std::move(webhook));
    }
  } else if (parsed && parsed->kind == access::Key::Kind::kScript &&
             parsed->first == "post-receive") {
    if (Result<access::Script> script = access::DecodeScript(value)) {
      auto [name, target] = hooks::TargetOfScript(
          parsed->second, std::make_shared<const access::Script>(*std::move(script)));
      return std::pair(std::move(name), std::move(target.webhook));
    }
  }
  return std::nullopt;
}

}  // namespace

ArchivedHooks::ArchivedHooks(const Contents& contents)
    : lists_all_archived_(!contents.server.last.digest.empty() &&
                          contents.rights_unix_micros == 0) {
  for (const auto& [key, value] : contents.server.records) {
    if (const auto hook = ParseHook(key, value)) {
      hooks_.push_back(
          {.id = hooks::IdOfTarget(hook->first, hook->second), .scope = hook->second.scope});
    }
  }
}

std::map<std::string, Lsn> ArchivedHooks::PositionsIn(const ArchivedRepository& archived) const {
  std::map<std::string, Lsn> positions;
  if (!archived.position && !lists_all_archived_) {
    return positions;
  }
  const ArchivedPosition position = archived.position.value_or(ArchivedPosition());
  for (const Hook& hook : hooks_) {
    if (access::Covers(hook.scope, archived.name)) {
      const auto waiting = position.hooks.find(hook.id);
      positions[hook.id] = waiting == position.hooks.end() ? position.lsn() : waiting->second;
    }
  }
  return positions;
}

}  // namespace quorate::archive
