// Runs the `git` process of a query. No thread waits for it.
#pragma once

#include "base/result.h"
#include "objects/query_source.h"
#include "query/repo.h"
#include "service/read/worker.h"

namespace quorate::service {

// As query::Host::RunGit(). REQUIRES: the request has a permit for a process.
Result<query::GitOutcome> RunQueryChild(Worker& worker, git::QuerySource& objects,
                                        const query::GitCommand& command,
                                        const query::Sink& output);

}  // namespace quorate::service
