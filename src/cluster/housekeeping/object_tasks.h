// ObjectTasks has every node that has a replica do something with its objects, which are files of its own:
//
//   Share     links the objects of a repository for a fork of it
//   Unshare   gives it packs of its own again
//   Erase     removes the bytes of objects that an entry of the log has removed
//
// Safe from any thread; calls block, the last two for minutes.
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
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class ObjectTasks {
 public:
  // All outlive it.
  struct Deps {
    const NodeEnv& env;
    kv::Store& store;
    Repositories& repositories;
    NodeId self;
    peer::Links* links;  // Null: there are no other nodes.
    std::function<bool(NodeId)> has_slow_disk;
  };
  explicit ObjectTasks(const Deps& deps) : deps_(deps) {}

  // Every member of the fork's group gets the objects that the origin had at `lsn`. kUnavailable: most of them did not.
  Status Share(Repository& origin, Lsn lsn, Repository& fork);
  // The members link these LFS files of the origin. A member that fails copies them when an entry names them.
  void ShareLfsFiles(Repository& origin, const std::vector<Sha256Digest>& ids, Repository& fork);
  // The other members repack with RepackOptions::unshares, while this node does `here`. Returns those that failed, or were still
  // at work when `cancelled` ended the wait.
  std::vector<NodeId> Unshare(Repository& repository, const std::function<void()>& here,
                              const std::stop_token& cancelled);
  // On all nodes, because the store of a former member may still have the bytes. Returns those that did not answer, or failed.
  // The other nodes erase in all packs.
  std::vector<NodeId> Erase(Repository& repository, Lsn entry, Erasure here,
                            const std::function<void(std::string_view)>& on_step);

  // The part of this node.
  Status EraseHere(PartitionId partition, Lsn entry, Erasure erasure = Erasure::kAllPacks);
  // Called after Erase on this node: others may have copies of the objects. Any thread.
  void OnErased(std::function<void()> forget);
  // Calls that.
  void ForgetCopies();

  // Answers the calls of other nodes from now on. While `check_disks` fails, this node takes no part in their forks.
  void Register(RpcServer& rpc, const std::function<Status()>& check_disks);

 private:
  Result<std::string> Answer(std::string_view method, const std::string& request);
  Status ShareHere(PartitionId origin, Lsn lsn, PartitionId fork);
  Status UnshareHere(PartitionId partition);
  Status LinkLfsFilesHere(const internal::ShareLfsFilesRequest& call);
  Status EraseWithoutReplica(PartitionId partition);
  // Does `here`, and has `others` do the same. Returns those that failed. As long as these are at most
  // `dispensable`, nodes that are late count as failed.
  std::vector<NodeId> OnAll(Repository& repository, const std::vector<NodeId>& others,
                            std::string_view method, const std::string& request,
                            std::size_t dispensable, const std::function<Status()>& here,
                            const std::stop_token& cancelled = {});

  const Deps deps_;
  Mutex mutex_;  // Guards forget_, and its calls.
  std::function<void()> forget_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
