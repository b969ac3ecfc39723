// LiveRecovery lets the survivors of a cluster that lost its majority recover while they run. It needs no
// leader. cluster/recovery/recovery.h plans and carries out the recovery.
//
// The node that the operator asks is the coordinator:
//
//   1. hold     no survivor takes messages of groups any more, so nothing is committed between them
//   2. ask      each survivor returns a summary of its data, as it then stays
//   3. store    each survivor stores all summaries durably (recovery_file.h). It has promised to continue.
//   4. decide   the coordinator stores them as decided. From now on the recovery will happen.
//   5. continue    each survivor notes the decision. Its process stops the node, recovers it, and opens it again.
//
// If a step before 4 fails, the coordinator has the others drop what they stored. A survivor that misses
// what was decided, because it or the coordinator crashed, takes no messages of groups until it knows. It
// asks the others: the coordinator knows, and one that already belongs to the new cluster refuses the call
// with the name of that cluster.
//
// Safe from any thread. Everything but held() blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/recovery/recovery_file.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class LiveRecovery {
 public:
  // All references must outlive this object.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    std::string data;  // The data directory.
    const LocalRecords& records;
    // Returns null if there are no other nodes.
    std::function<peer::Links*()> links;
    // Returns the groups that have a majority now.
    std::function<Result<std::set<PartitionId>>()> available;
    // Runs once the decision is stored (NodeOptions::on_recovery).
    std::function<void()> proceed;
  };
  explicit LiveRecovery(Deps deps) : deps_(std::move(deps)) {}

  // Reads the recovery that an earlier process stored. It must be the first call.
  Status Load();

  // Returns the summaries of all reachable nodes, including this one.
  // - kConflict: every group has a majority and one history, so there is nothing to recover.
  // - kUnavailable: a node does not take part. The message names it.
  Result<std::vector<std::string>> Ask();
  // Makes `survivors` a cluster of their own, and returns its id. After a successful return, all of
  // them continue by themselves. Fails like Ask(), with kConflict if the set of reachable nodes
  // differs from `survivors`, and with kInvalidArgument if a history has yet to be chosen.
  Result<std::string> Begin(std::vector<NodeId> survivors,
                            const std::vector<HistoryChoice>& choices = {});

  // Finds out the outcome of a pending recovery. Call it periodically.
  void Poll();

  // Returns whether the node must drop the messages of groups and refuse pushes.
  bool held() const { return held_; }

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);
  Result<std::string> Answer(NodeId from, std::string_view method, const std::string& request);

 private:
  NodeId self() const { return deps_.records.identity()->node; }
  peer::Links* links() const { return deps_.links(); }
  Result<std::string> Summary();
  Result<std::vector<std::string>> AskAll(const std::vector<NodeId>& others);
  Result<Survivors> Gather(const std::vector<NodeId>& others);
  Result<Survivors> GatherIfNeeded();
  Status Tell(const std::vector<NodeId>& others, std::string_view method,
              const std::string& request);
  Result<std::string> Decide(const std::vector<NodeId>& survivors,
                             const std::vector<HistoryChoice>& choices);
  void GiveUp(const std::vector<NodeId>& others);
  bool DropOwn(const std::string& cluster);
  std::string OwnUndecided();
  void TellDecision(const std::vector<NodeId>& others, const std::string& decision);
  std::vector<NodeId> FindOthers() const;

  Status Hold(NodeId coordinator);
  Status Store(const std::string& text);
  Status Confirm(StoredRecovery recovery);
  Status Drop(NodeId coordinator, const std::string& cluster);
  std::string WhatBecameOf(const std::string& cluster);

  const Deps deps_;
  std::atomic<bool> held_{false};
  std::atomic<bool> coordinating_{false};

  // Guards the members below, and the file DATA/recovery.
  Mutex mutex_;
  std::optional<StoredRecovery> stored_ QUORATE_GUARDED_BY(mutex_);
  NodeId held_by_ QUORATE_GUARDED_BY(mutex_);
  std::chrono::nanoseconds held_since_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::cluster
