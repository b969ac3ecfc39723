// The ImportSource of a repository that has a replica on this node.
#pragma once

#include <memory>

#include "base/result.h"
#include "service/import/import_source.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// It reads one snapshot. Fails like RepositoryReader::Open().
Result<std::unique_ptr<ImportSource>> OpenLocalSource(Worker& worker, const RequestContext& context,
                                                      RepositoryHandle repository);

}  // namespace quorate::service
