// Node is one `quorate serve` process without its servers. It opens the data directory, and owns the parts that work on it.
// Code that needs only a few of these parts takes them instead of the node.
//
// Safe from any thread.
#pragma once

#include <memory>
#include <string>

#include "cluster/common/archive_link.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_options.h"
#include "cluster/maintenance.h"
#include "cluster/membership.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::cluster {

class ArchiveWait;
class ClusterAdmin;
class ReplicaChecks;
class ReplicaQueue;
struct ReplicaJob;

class Node {
 public:
  // Opens or bootstraps the data directory. Blocks, and must not run on a thread of the pools.
  // Fails with kAlreadyExists if another process holds the LOCK, with kInvalidArgument for an
  // unknown VERSION, and with kCorruption or other codes. The caller should print the message and
  // end the process.
  static Result<std::unique_ptr<Node>> Open(NodeOptions options, const NodeEnv& env);
  ~Node();

  const Metadata& metadata() const { return metadata_; }
  // These six return the members of metadata() that most callers need.
  NodeId id() const { return metadata_.self; }
  const env::WallClock& wall_clock() const { return metadata_.wall_clock; }
  txn::TransactionManager& meta() const { return metadata_.meta; }
  const Catalog& catalog() const { return metadata_.catalog; }
  access::AccessTable& access() const { return metadata_.access; }
  ClusterVersion& version() const { return metadata_.version; }

  const Membership& membership() const;
  RepositoryManager& repositories() const;
  Maintenance& maintenance() const;
  Quotas& quotas() const;
  ReplicaChecks& replica_checks() const;
  ArchiveLink& archive_link() const;
  ArchiveWait& archive_wait() const;
  ClusterAdmin admin() const;
  // Returns the dependencies for background work that shares the rhythm and the rest of this node.
  PeriodicTasks::Deps TasksOn(env::StrandPool& pool) const;
  // Returns a queue of this node's scanner. It must not be destroyed before Stop().
  std::unique_ptr<ReplicaQueue> NewQueue(ReplicaJob job) const;
  // Returns a directory for rendered views, which is emptied when the node opens.
  std::string views_directory() const;

  // Fails with kUnavailable all callers that wait for a repository to open or to apply its
  // committed entries. No transaction begins afterwards. Without this call, a full disk or a group
  // without a majority would let those callers wait for ever. Call it before Stop(), which is still
  // required. Safe from any thread.
  void GiveUp();

  // Lets running transactions end, and closes everything. Every callback has been called or posted
  // when it returns. It waits a second for callers to release their repositories, and the store
  // stays open as long as one is held. Later calls of the node fail with kUnavailable.
  //
  // Call it once, before the destructor. Blocks, and must not run on a thread of the pools.
  void Stop();

 private:
  friend class ClusterAdmin;
  class Impl;
  explicit Node(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
  const Metadata& metadata_;
};

}  // namespace quorate::cluster
