// Adds the remedy to Git's message about a source that it could not clone.
#pragma once

#include "base/result.h"
#include "cli/import/address.h"

namespace quorate::cli {

// Blocks, because it may ask the source where it redirects. That request has no credential.
Error ExplainCloneFailure(const SourceAddress& address, const Error& failure);

}  // namespace quorate::cli
