// GroupTable holds the groups of all repositories as they were surveyed last, with the sums and
// indexes that the plans need. A change costs the same however many groups there are.
//
// The class does no I/O.
#pragma once

#include <map>
#include <set>

#include "base/ids.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/node_loads.h"

namespace quorate::cluster {

class GroupTable {
 public:
  void Put(SurveyedGroup group);
  void Erase(PartitionId partition);

  // Returns null if the group is unknown.
  const SurveyedGroup* Find(PartitionId partition) const;
  const Groups& groups() const { return groups_; }
  // Returns the groups that have a recorded size.
  const std::set<PartitionId>& large() const { return large_; }
  // Returns the groups of a family.
  // REQUIRES: `family` is the SurveyedGroup::family of a group that shares bytes.
  const std::set<PartitionId>& family(PartitionId family) const { return families_.at(family); }
  // A plan may try changes on the loads, and must undo them afterwards.
  NodeLoads& loads() { return loads_; }

 private:
  Groups groups_;
  std::set<PartitionId> large_;
  std::map<PartitionId, std::set<PartitionId>> families_;
  NodeLoads loads_;
};

}  // namespace quorate::cluster
