#include "cluster/placement/group_table.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {

void GroupTable::Put(SurveyedGroup group) {
  const PartitionId partition = group.partition;
  if (partition == kMetaPartition) {
    return;
  }
  Erase(partition);
  loads_.Add(group);
  if (group.bytes > 0) {
    large_.insert(partition);
  }
  if (group.shared > 0) {
    families_[group.family].insert(partition);
  }
  std::ranges::sort(group.voters);  // The plans compare them.
  groups_.emplace(partition, std::move(group));
}

void GroupTable::Erase(PartitionId partition) {
  const auto found = groups_.extract(partition);
  if (!found) {
    return;
  }
  const SurveyedGroup& group = found.mapped();
  loads_.Remove(group);
  large_.erase(partition);
  if (group.shared > 0) {
    std::set<PartitionId>& family = families_.at(group.family);
    family.erase(partition);
    if (family.empty()) {
      families_.erase(group.family);
    }
  }
}

const SurveyedGroup* GroupTable::Find(PartitionId partition) const {
  const auto found = groups_.find(partition);
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace quorate::cluster
