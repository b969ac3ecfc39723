// The tags that are not hidden from fetches, for `export-subst` in archives. Blocks.
#pragma once

#include <memory>

#include "base/digest.h"
#include "base/result.h"
#include "service/fetch/view_cache.h"
#include "service/read_repository.h"
#include "service/services.h"

namespace quorate::service {

// A view with only these tags: no HEAD, no objects, and none of the repository's configuration.
Result<std::shared_ptr<const ViewCache::View>> MakeTagView(const Services& services,
                                                           const RepositoryView& read);

// Changes whenever that view does.
Result<Sha256Digest> DigestTagView(const RepositoryView& read);

}  // namespace quorate::service
