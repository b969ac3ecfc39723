// Runs the `git` process of a query. No thread waits for it.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "objects/query_source.h"
#include "query/common/repo.h"
#include "service/read/worker.h"

namespace quorate::service {

struct ProcessControl {
  std::string_view input{};
  std::function<Status(const query::Sink& input)> feed{};  // As query::GitCommand::feed.
  // Called a few times a second, and must not block. Its failure kills the processes, and is the result.
  std::function<Status()> check{};
  env::ChildLimits limits{};
  bool gathers_output = false;  // The output may arrive some milliseconds late, in fewer pieces.
};
// Runs one process, or several of which each reads the output of the one before. Kills them if `output` fails, or the
// client gives up. REQUIRES: the request has a permit for a process.
Result<query::GitOutcome> RunProcesses(Worker& worker, std::vector<env::ChildOptions> commands,
                                       const ProcessControl& control, const query::Sink& output);

// As query::Host::RunGit(). REQUIRES: the request has a permit for a process.
Result<query::GitOutcome> RunQueryChild(Worker& worker, objects::QuerySource& objects,
                                        const query::GitCommand& command,
                                        const env::ChildLimits& limits, const query::Sink& output);

}  // namespace quorate::service
