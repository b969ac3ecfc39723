// What a node checks and decides before it joins or bootstraps a cluster. All calls block.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "server/config/config.h"

namespace quorate::server {

// A node that fails after it has joined would leave its cluster with a member that does not run.
Status CheckBeforeJoining(const Config& config, env::FileSystem& files,
                          env::ChildLauncher& children);

// Sets `advertise` from `join` if the node listens on all interfaces.
Status FindOwnAddress(Config& config);

// NodeOptions::check_no_former_cluster. kAlreadyExists: a cluster has written to `backup.target`. Blocks.
Status CheckArchiveHasNoCluster(const Config& config, env::FileSystem& files);

// A node that has lost its disk and starts without --join bootstraps a cluster without users, at the address of the real one.
// Empties an unused data directory if the node is to join, or if `member` of another cluster expects a node here.
// Returns a reason if the node must not serve, because that directory is in use.
Result<std::optional<std::string>> GiveWay(const Config& config, std::string member,
                                           env::FileSystem& files, env::Logger& logger);

}  // namespace quorate::server
