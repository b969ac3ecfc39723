// What a Push needs to know of its caller, and how it asks the scripts of the server.
#pragma once

#include <string_view>

#include "http/internal/push.h"
#include "http/internal/request_context.h"
#include "http/internal/services.h"

namespace quorate::http {

// Whether scripts judge the changes of references in this repository.
bool RunsScripts(const Services& services, std::string_view repository);

// Both references outlive the result.
Push::Pusher PusherOf(const Services& services, const RequestContext& context, bool runs_scripts);

}  // namespace quorate::http
