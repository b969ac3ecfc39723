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

class Node {
 public:
  // Opens or bootstraps the data directory. Blocks; not on a thread of the pools. kAlreadyExists:
  // another process holds its LOCK. kCorruption, kInvalidArgument (an unknown VERSION) ... end the
  // process with that line.
  static Result<std::unique_ptr<Node>> Open(NodeOptions options, NodeEnv env);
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
  // Returns a directory for rendered views, which is emptied when the node opens.
  std::string views_directory() const;

  // Before Stop(), and not instead: whoever waits for a repository to open, or to have applied what
  // is committed, is answered with kUnavailable, and no transaction begins any more. A full disk,
  // or a group without a majority, would let them wait for ever. Any thread.
  void GiveUp();

  // Lets transactions under way end, closes everything; every callback has been called or posted
  // when it returns. Waits a second for users of repositories to let go of them; the store stays
  // open as long as one does not. Blocks; not on a thread of the pools. Once, before the
  // destructor; what is called later is refused with kUnavailable.
  void Stop();

 private:
  friend class ClusterAdmin;
  class Impl;
  explicit Node(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
  const Metadata& metadata_;
};

}  // namespace quorate::cluster
