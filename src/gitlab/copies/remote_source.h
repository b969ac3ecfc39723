// The ImportSource of a repository that is read through Gitaly's protocol. Its calls fail like a RemoteCall.
#pragma once

#include <memory>

#include "base/result.h"
#include "gitlab/copies/remote_call.h"
#include "gitlab/internal/rpc.h"
#include "service/import/import_source.h"

namespace quorate::gitlab {

// Each call reads the newest state. `context` outlives the source.
Result<std::unique_ptr<service::ImportSource>> OpenRemoteSource(
    Context& context, RemoteServer server, const gitaly::Repository& repository);

}  // namespace quorate::gitlab
