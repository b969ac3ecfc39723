// What a Push needs to know of its caller, and how it asks the scripts of the server.
#pragma once

#include <string_view>

#include "service/push/push.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Whether scripts validate the changes of references in this repository.
bool RunsScripts(const Services& services, std::string_view repository,
                 const hooks::CustomHooks* custom = nullptr);

// The references and `custom` outlive the result.
Push::Pusher PusherOf(const Services& services, const RequestContext& context, bool runs_scripts,
                      const hooks::CustomHooks* custom = nullptr);

}  // namespace quorate::service
