// ObjectTasks runs a task on the object files of every replica of a repository. Each node has its
// own files:
//
//   Share     links the objects of a repository for a fork of it
//   Unshare   gives a repository packs of its own again
//   Erase     removes the bytes of objects that an entry of the log has removed
//
// Safe from any thread. Calls block, and Unshare() and Erase() may take minutes.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class ObjectTasks {
 public:
  // The referenced objects must outlive the ObjectTasks.
  struct Deps {
    const NodeEnv& env;
    kv::Store& store;
    Repositories& repositories;
    NodeId self;
    peer::Links* links;  // The links are null if there are no other nodes.
    std::function<bool(NodeId)> has_slow_disk;
  };
  explicit ObjectTasks(const Deps& deps) : deps_(deps) {}

  // Gives every member of the fork's group the objects that the origin had at `lsn`. Returns
  // kUnavailable if most members did not get them.
  Status Share(Repository& origin, Lsn lsn, Repository& fork);
  // Has the members of the fork's group link these LFS files of the origin. A member that fails
  // copies them when an entry names them.
  void ShareLfsFiles(Repository& origin, const std::vector<Sha256Digest>& ids, Repository& fork);
  // Has the other members repack with RepackOptions::unshares, while this node runs `here`. Returns
  // the nodes that failed, or were still working when `cancelled` ended the wait.
  std::vector<NodeId> Unshare(Repository& repository, const std::function<void()>& here,
                              const std::stop_token& cancelled);
  // Erases removed objects on all nodes, because the store of a former member may still have the
  // bytes. Returns the nodes that failed or did not answer. This node erases as `here` specifies,
  // and the other nodes erase in all packs.
  std::vector<NodeId> Erase(Repository& repository, Lsn entry, Erasure here,
                            const std::function<void(std::string_view)>& on_step);

  // Does this node's part of Erase().
  Status EraseHere(PartitionId partition, Lsn entry, Erasure erasure = Erasure::kAllPacks);
  // Sets a callback that runs after each erasure on this node, because other components may have
  // copies of the objects. It runs on any thread.
  void OnErased(std::function<void()> forget);
  // Runs the callback that OnErased() has set.
  void ForgetCopies();

  // Answers the calls of other nodes from now on. While `check_disks` fails, this node takes no part in their forks.
  void Register(RpcServer& rpc, const std::function<Status()>& check_disks);

 private:
  Result<std::string> Answer(std::string_view method, const std::string& request);
  Status ShareHere(PartitionId origin, Lsn lsn, PartitionId fork);
  Status UnshareHere(PartitionId partition);
  Status LinkLfsFilesHere(const internal::ShareLfsFilesRequest& call);
  Status EraseWithoutReplica(PartitionId partition);
  // Runs `here`, and sends `others` the call that does the same. Returns the nodes that failed.
  // Late nodes count as failed as long as at most `dispensable` nodes have then failed.
  std::vector<NodeId> OnAll(Repository& repository, const std::vector<NodeId>& others,
                            std::string_view method, const std::string& request,
                            std::size_t dispensable, const std::function<Status()>& here,
                            const std::stop_token& cancelled = {});

  const Deps deps_;
  Mutex mutex_;  // Guards forget_, and its calls.
  std::function<void()> forget_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
