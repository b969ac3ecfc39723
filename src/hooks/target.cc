#include "hooks/target.h"

#include <fmt/format.h>

#include "access/names.h"

namespace quorate::hooks {

std::pair<std::string, Target> TargetOfScript(const std::string& scope,
                                              std::shared_ptr<const access::Script> script) {
  access::Webhook webhook{.scope = scope,
                          .created_unix_micros = script->created_unix_micros,
                          .skips_refused = script->skips_refused,
                          .epoch = script->epoch};
  return {std::string(kScriptTargets) + scope,
          Target{.webhook = std::move(webhook), .script = std::move(script)}};
}

std::map<std::string, Target> TargetsOf(const access::AccessTable& table) {
  std::map<std::string, Target> targets;
  for (auto& [name, webhook] : table.Webhooks()) {
    targets.emplace(name, Target{.webhook = webhook});
  }
  for (const access::AccessTable::ScriptEntry& entry : table.Scripts()) {
    if (entry.event == "post-receive") {
      targets.insert(TargetOfScript(entry.scope, entry.script));
    }
  }
  return targets;
}

std::string IdOfTarget(std::string_view name, const access::Webhook& webhook) {
  const bool is_renamable = webhook.url.empty() && !access::IsPrefix(webhook.scope);
  return fmt::format("{}{}/{}", kTargetIdPrefix, webhook.created_unix_micros,
                     is_renamable ? kScriptTargets : name);
}

bool Reaches(const access::AccessTable& table, const Target& target, std::string_view repository) {
  const std::string& scope = target.webhook.scope;
  return access::Covers(scope, repository) &&
         (target.script != nullptr || table.IsInStorage(scope) || !table.IsInStorage(repository));
}

}  // namespace quorate::hooks
