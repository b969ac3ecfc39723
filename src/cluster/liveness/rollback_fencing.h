// RollbackFencing decides who gives way when another node knows that this one had written more than its disk has
// (RollbackDetector).
//
//   the other node votes in some group   this node has forgotten promises to it, and joins its cluster anew
//   it only learns                       this node refuses it, and continues if the voters accept it. Once most of them
//                                        have, the learner is overruled: it stops, and keeps its data for a recovery
//
// No other voter can contradict a sole voter. So that one gives way to a learner too, unless it serves already.
//
// Safe from any thread. Everything blocks on the disk, and Stands() on the other node.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_events.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/local_records.h"
#include "cluster/liveness/rollback_detector.h"
#include "peer/links.h"

namespace quorate::cluster {

// Why an overruled node does not start, and what to do.
Error ExplainFencedLearner(NodeId node);

class RollbackFencing {
 public:
  // All outlive it.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const NodeStores& stores;
    LocalRecords& records;
    RollbackDetector& rollback;
    NodeEvents& events;
    peer::Links& links;
  };

  explicit RollbackFencing(const Deps& deps) : deps_(deps) {}

  // After RollbackDetector::Verdict::kForgotten. True: this node must start over.
  bool Stands(NodeId reporter, bool serves);
  // Answers the call kFenceLearner of a node to which this one has objected. May end the process.
  Result<std::string> Answer(const std::string& request);

 private:
  Result<std::vector<NodeId>> ReadCatalogVoters() const;
  Result<bool> HasVote() const;
  void NoteRefused(NodeId reporter);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  Mutex mutex_;
  std::set<NodeId> refused_ QUORATE_GUARDED_BY(mutex_);  // Logged already.
};

}  // namespace quorate::cluster
