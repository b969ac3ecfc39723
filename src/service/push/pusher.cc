#include "service/push/pusher.h"

#include "hooks/scripts.h"

namespace quorate::service {

bool RunsScripts(const Services& services, std::string_view repository) {
  return services.deps.scripts != nullptr &&
         hooks::Scripts::HasAny(services.deps.node.access(), repository);
}

Push::Pusher PusherOf(const Services& services, const RequestContext& context, bool runs_scripts) {
  const access::AccessTable& table = services.deps.node.access();
  Push::Pusher pusher{.actor = context.actor,
                      .is_among = [&table, &context](const git::RefProtection::Holders& holders) {
                        return table.IsAmong(context.caller, holders);
                      }};
  if (runs_scripts) {
    pusher.scripts = [&services, &table, &context](hooks::Scripts::Push push) {
      push.protocol = context.caller.over_ssh ? "ssh" : "http";
      return services.deps.scripts->Judge(table, push);
    };
  }
  return pusher;
}

}  // namespace quorate::service
