// RollbackFencing decides which node gives way after a rollback report, in which another node
// reports that this one had written more than its disk has (RollbackDetector).
//
// If the other node votes in some group, this node has forgotten promises to it, and joins its
// cluster anew. If the other node is only a learner, this node refuses it, and continues if the
// voters accept this node. Once most of them have, the learner is fenced: it stops, and keeps its
// data for a recovery.
//
// No other voter can contradict a sole voter. So a sole voter gives way to a learner too, unless it
// serves already.
//
// Safe from any thread. All calls block on the disk, and Stands() also blocks on the other node.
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

// Returns the error that explains why a fenced learner does not start, and what to do.
Error ExplainFencedLearner(NodeId node);

class RollbackFencing {
 public:
  // All dependencies outlive the RollbackFencing.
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

  // Decides whether the rollback report of `reporter` counts. Returns true if this node must start
  // over. Call it after RollbackDetector::Verdict::kForgotten.
  bool Stands(NodeId reporter, bool serves);
  // Answers the call kFenceLearner of a node to which this one has sent a rollback report. May end
  // the process.
  Result<std::string> Answer(const std::string& request);

 private:
  Result<std::vector<NodeId>> ReadCatalogVoters() const;
  Result<bool> HasVote() const;
  void NoteRefused(NodeId reporter);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  Mutex mutex_;
  // The learners whose refusal was logged already.
  std::set<NodeId> refused_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
