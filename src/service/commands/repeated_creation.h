// Lets a client repeat a creation or a fork with the id that it has given the first attempt.
#pragma once

#include <optional>
#include <string>

#include "cluster/meta/catalog_record.h"
#include "cluster/metadata.h"
#include "service/request_context.h"

namespace quorate::service {

// Returns what the catalog stores about a repository that this request creates.
Result<cluster::RepositoryCreation> CreationBy(const RequestContext& context);

// Returns the record of the repository that has or had `name`, if an earlier attempt of this
// request has created it, as a fork of `origin` unless that is 0. Fails with kUnavailable while that attempt is unfinished.
// REQUIRES: the caller may create `name`. Blocks.
Result<std::optional<cluster::CatalogRecord>> FindEarlierCreation(const cluster::Metadata& metadata,
                                                                  const RequestContext& context,
                                                                  const std::string& name,
                                                                  PartitionId origin = {});

}  // namespace quorate::service
