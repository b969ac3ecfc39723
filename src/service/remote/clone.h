// Creates a repository as a copy of a remote or of a bundle, with its object format and its HEAD.
//
// Both functions fail like CreateFilled(), and notice a taken name before they read anything.
#pragma once

#include <string>

#include "base/result.h"
#include "service/commands/import_bundle.h"
#include "service/read/worker.h"
#include "service/remote/remote.h"
#include "service/request_context.h"

namespace quorate::service {

// Copies the branches and tags, or with `all_refs` every reference. Also fails like ScratchRepository::Run() and ImportPack().
Status CloneRemote(Worker& worker, const RequestContext& context, const std::string& name,
                   const Remote& remote, bool all_refs);

// Also fails like ImportBundle().
Status CloneBundle(Worker& worker, const RequestContext& context, const std::string& name,
                   const ReadMore& read);

}  // namespace quorate::service
