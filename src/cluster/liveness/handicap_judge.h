// HandicapJudge compares this node with the others, and finds out whether they would lead better:
//
//   slow       its syncs take many times as long as those of most nodes
//   far        it needs many times as long as most nodes to reach a majority
//   flapping   most others have lost contact with it again and again
//
// If all nodes are equally slow or far, none has a handicap. A handicap begins only after several rounds, and the node
// is "recovering" for a while after its end.
//
// The class does no I/O, and is for one thread at a time.
#pragma once

#include <vector>

#include "base/ids.h"
#include "cluster/liveness/health_report.h"

namespace quorate::cluster {

class HandicapJudge {
 public:
  // Updates the handicaps from the current reports. Call it every second.
  void Judge(NodeId self, const HealthReport& here, const std::vector<HealthReport>& others);

  const std::vector<Handicap>& handicaps() const { return handicaps_; }
  // Returns whether no other node has a fast disk (HealthReport::all_slow).
  bool all_slow() const { return all_slow_for_ > 0; }

 private:
  std::vector<Handicap> handicaps_;
  // The following durations are counted in rounds.
  int slow_since_ = 0;
  int slow_log_since_ = 0;
  int far_since_ = 0;
  int recovers_for_ = 0;
  int all_slow_for_ = 0;
};

}  // namespace quorate::cluster
