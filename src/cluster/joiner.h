// Joiner makes this node a member of its cluster, and admits other nodes. A node joins for the
// first time, after a recovery, or again if it was started from an old copy of its disk
// (RollbackDetector). It also notices when this node is not a member any more.
//
// Calls block. Each method is for one thread at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/node_env.h"
#include "cluster/common/node_events.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/join_round.h"
#include "cluster/liveness/rollback_detector.h"
#include "cluster/meta/node_table.h"
#include "cluster/own_identity.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {

class Joiner {
 public:
  // All dependencies outlive the Joiner.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const NodeStores& stores;
    DataDirectory& data;
    LocalRecords& records;
    NodeTable& nodes;
    NodeEvents& events;
    RollbackDetector& rollback;
    OwnIdentity& identity;
    peer::Links& links;
  };

  explicit Joiner(const Deps& deps) : deps_(deps) {}

  Joiner(const Joiner&) = delete;
  Joiner& operator=(const Joiner&) = delete;

  void Register(RpcServer& rpc);

  // Returns when this node has an identity in a cluster, which it may have bootstrapped
  // (NodeOptions::init). `incarnation` is the incarnation that this node has chosen.
  Status JoinIfNecessary(std::uint64_t incarnation);
  // Returns the number of nodes for which JoinIfNecessary() has bootstrapped the cluster, or 0 if
  // it has bootstrapped none.
  std::size_t bootstrapped_for() const { return bootstrapped_for_; }
  // Marks the nodes that a recovery has abandoned as removed. If only read replicas are left, they
  // become full nodes.
  void FinishRecovery();
  // Compares NodeOptions::read_replica with the role that this node has. Call it once the nodes are
  // loaded.
  Status CheckRole() const;

  // Ends the process, so that the node joins its cluster again. Call it when `told_by` reports that
  // this node had written more than its disk has.
  void StartOver(NodeId told_by);
  // After this node has joined again, removes its former node ids by calling `remove`. Call it
  // periodically.
  Status RemoveFormerNodes(const std::function<Status(NodeId)>& remove);

  // Reacts if other nodes refuse this one. Call it every second. Does not block.
  void HeedRefusals();

 private:
  Status Join(const std::vector<std::string>& addresses, std::uint64_t incarnation);
  Result<bool> AskAll(const std::vector<std::string>& entries, std::uint64_t incarnation,
                      JoinRound& round);
  Result<std::optional<Error>> Ask(const std::string& address, std::uint64_t incarnation);
  void LogRefusal(const std::string& address, const std::string& reason);
  Status BootstrapCluster(std::uint64_t incarnation);
  bool Rejoins() const;
  bool HasMeta() const;
  Status NoteJoined(const NodeIdentity& identity);
  Result<std::string> AnswerJoin(NodeId from, const std::string& request);
  Status RemoveFormerNode(NodeId node, const std::function<Status(NodeId)>& remove);
  void NoteRemoved();
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  std::size_t bootstrapped_for_ = 0;
  std::map<std::string, std::string> refusals_;  // The last refusal from each address.
  std::chrono::nanoseconds removal_due_{0};
  std::chrono::nanoseconds removal_pause_ = std::chrono::milliseconds(500);
  // The number of consecutive calls of HeedRefusals() that have found this node refused as a
  // duplicate.
  int refused_as_twin_ = 0;
};

}  // namespace quorate::cluster
