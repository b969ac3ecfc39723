#include "hooks/target.h"

#include "access/names.h"

namespace quorate::hooks {

std::map<std::string, Target> TargetsOf(const access::AccessTable& table) {
  std::map<std::string, Target> targets;
  for (auto& [name, webhook] : table.Webhooks()) {
    targets.emplace(name, Target{.webhook = webhook});
  }
  for (const access::AccessTable::ScriptEntry& entry : table.Scripts()) {
    if (entry.event == "post-receive") {
      targets.emplace(std::string(kScriptTargets) + entry.scope,
                      Target{.webhook = {.url = {},
                                         .secret = {},
                                         .scope = entry.scope,
                                         .created_unix_micros = entry.script->created_unix_micros,
                                         .skips_refused = entry.script->skips_refused},
                             .script = entry.script});
    }
  }
  return targets;
}

bool Reaches(const access::AccessTable& table, const Target& target, std::string_view repository) {
  const std::string& scope = target.webhook.scope;
  return access::Covers(scope, repository) &&
         (target.script != nullptr || table.IsInStorage(scope) || !table.IsInStorage(repository));
}

}  // namespace quorate::hooks
