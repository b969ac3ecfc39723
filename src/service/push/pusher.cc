#include "service/push/pusher.h"

#include "access/mirrors.h"
#include "hooks/hook_files.h"
#include "hooks/scripts.h"
#include "service/lfs/locks.h"
#include "service/lfs/other_store.h"

namespace quorate::service {
namespace {

std::string FindMirroredSource(const access::AccessTable& table, std::string_view repository,
                               std::string_view ref) {
  const access::AccessTable::SharedMirrors mirrors = table.MirrorsOf(repository);
  for (const access::Mirror& mirror : *mirrors) {
    if (!mirror.pushes && mirror.Covers(ref)) {
      return mirror.url;
    }
  }
  return "";
}

}  // namespace

bool RunsScripts(const Services& services, std::string_view repository,
                 const hooks::CustomHooks* custom) {
  const auto has_custom = [custom](std::string_view event) {
    return custom != nullptr && !hooks::FindHookPrograms(custom->files, event).empty();
  };
  return services.deps.scripts != nullptr &&
         (hooks::Scripts::HasAny(services.deps.node.access(), repository) ||
          has_custom("pre-receive") || has_custom("update"));
}

Push::Pusher PusherOf(const Services& services, const RequestContext& context, bool runs_scripts,
                      const hooks::CustomHooks* custom) {
  const access::AccessTable& table = services.deps.node.access();
  Push::Pusher pusher{.actor = context.actor,
                      .is_among = [&table, &context](const git::RefProtection::Holders& holders) {
                        return table.IsAmong(context.caller, holders);
                      }};
  pusher.table = &table;
  pusher.refs = context.caller.refs;
  pusher.now = services.deps.node.wall_clock().Now();
  if (!context.is_gitlab) {
    pusher.lfs.is_lock_owner = [&table, &context](const txn::LfsLockOwner& owner) {
      return IsLockOwner(table, context.caller, owner);
    };
    pusher.lfs.is_other_store = [&services, &context](const std::string& repository,
                                                      const std::string& url) {
      return IsOtherLfsStore(services, context, repository, url);
    };
  }
  if (table.has_mirrors()) {
    pusher.find_source = [&table](std::string_view repository, std::string_view ref) {
      return FindMirroredSource(table, repository, ref);
    };
  }
  if (runs_scripts) {
    pusher.scripts = [&services, &table, &context, custom](hooks::Scripts::Push push) {
      push.custom = custom;
      push.protocol = context.caller.over_ssh ? "ssh" : "http";
      return services.deps.scripts->Validate(table, push);
    };
  }
  return pusher;
}

}  // namespace quorate::service
