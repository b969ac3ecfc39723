// The transport of a simulation run. It brings a request to the service layer of a node, and from there to
// another node if `service` decides so. It stands where `http` does in a server.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/testing/pack_builder.h"
#include "service/request_context.h"
#include "service/retry_policy.h"
#include "service/services.h"
#include "sim/cluster/run_state.h"

namespace quorate::sim {

inline constexpr const char* kBranch = "refs/heads/main";

// A request at the node that serves it.
struct ServedRequest {
  NodeLife& life;
  const service::RepositoryHandle& open;
  const service::RequestContext& context;
};

struct SimulatedRequest {
  service::Effect effect = service::Effect::kReads;
  std::function<Result<service::RepositoryHandle>(NodeLife&)> find;
  std::function<Status(const ServedRequest&)> serve;  // Once for each attempt.
};

// All of these block.

// Returns what the client hears.
Status SendRequest(const RunState& place, NodeLife& through, const SimulatedRequest& request);

Result<service::RepositoryHandle> ServeFind(NodeLife& life, const std::string& name);

// The first two requests of a fetch with protocol v2. Returns where kBranch is.
Result<std::optional<git::ObjectId>> ServeLsRefs(const ServedRequest& request);

Status ServeUpload(const ServedRequest& request, const std::string& lfs_bytes);

// Moves `branch`, and returns the position of the entry. With a `pause` the push has a gate, like one of GitLab, and waits
// so long between its checks and its commit.
//   kInvalidArgument  the pack is refused
//   kConflict         the command is refused
Result<Lsn> ServePush(const ServedRequest& request, const git::ObjectId& from,
                      const git::SmallPush& push, std::optional<std::chrono::milliseconds> pause,
                      const char* branch = kBranch);

}  // namespace quorate::sim
