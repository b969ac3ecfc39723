// `quorate recover`: the survivors of a cluster that lost its majority for good become a cluster of
// their own. They run (cluster/recovery/live_recovery.h), or all of them are stopped. cluster/recovery/recovery.h does the
// work; docs/operating/recovery.md has examples.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/api_client.h"
#include "env/logger.h"

namespace quorate::server {

struct RecoverArguments {
  std::string data;
  std::vector<std::string> summaries;  // Files, one for each survivor.
  bool yes = false;                    // cli::Ask nobody.
};

// Prints what the survivors that run would keep and lose, asks, has them recover, and waits until the node
// that `client` calls serves again.
Status RecoverCluster(cli::ApiClient& client, bool yes);
// Carries out what the survivors decided while this node ran, if it has not been done yet. The node is
// stopped. After a crash the next call continues.
Status FinishRecovery(const std::string& data, bool accept_damaged_wal, env::Logger& logger);

// Prints what the node with this data directory has, as JSON.
Status RecoverSummary(const RecoverArguments& arguments);
// Prints what the survivors would keep and lose. Changes nothing.
Status RecoverPlan(const RecoverArguments& arguments);
// Prints the plan, asks, and carries out the part of this data directory. Does nothing if that is done
// already. kConflict: the node has run since its summary was made. kCancelled: the answer was no.
Status RecoverApply(const RecoverArguments& arguments);

}  // namespace quorate::server
