// `quorate recover`: the survivors of a cluster that lost its majority for good become a cluster of
// their own. They run (cluster/recovery/live_recovery.h), or all of them are stopped. cluster/recovery/recovery.h does the
// work; docs/runbooks/recovery.md has examples.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"
#include "env/logger.h"

namespace quorate::server {

struct RecoverArguments {
  std::string data;
  std::vector<std::string> summaries;  // Files, one for each survivor.
  std::vector<std::string> histories;  // cluster::HistoryChoice::Parse()
  bool yes = false;                    // No questions. It chooses no history.
};

// Prints what the survivors that run would keep and lose, asks, has them recover, and waits until the node
// that `client` calls serves again and the survivors have compared the result with the plan. kConflict: a history
// has yet to be chosen. kCorruption: the result differs.
Status RecoverCluster(cli::ApiClient& client, const RecoverArguments& arguments);
// Carries out what the survivors decided while this node ran, if it has not been done yet. The node is
// stopped. After a crash the next call continues.
Status FinishRecovery(const std::string& data, bool accept_damaged_wal, env::Logger& logger);

// Prints what the node with this data directory has, as JSON.
Status RecoverSummary(const RecoverArguments& arguments);
// Prints what the survivors would keep and lose. Changes nothing.
Status RecoverPlan(const RecoverArguments& arguments);
// Prints the plan, asks, and carries out the part of this data directory. Does nothing if that is done
// already. kConflict: the node has run since its summary was made, or a history has yet to be chosen.
// kCancelled: the answer was no.
Status RecoverApply(const RecoverArguments& arguments);

}  // namespace quorate::server
