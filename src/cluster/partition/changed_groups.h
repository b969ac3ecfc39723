// GroupChangeLog records which replicas of this node were recently closed or have changed in size.
// Only an open replica changes its members, so a reader that also asks about the open replicas
// misses no change.
//
// Safe from any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "cluster/common/change_journal.h"

namespace quorate::cluster {

struct ChangeCursor {
  std::uint64_t run = 0;  // A random id of the log. Each start of a node begins a new log.
  std::uint64_t seen = 0;
};

struct ChangedGroups {
  ChangeCursor cursor{};
  // The changed partitions, or `nullopt` if the log has dropped some of them.
  std::optional<std::set<PartitionId>> partitions{};
};

class GroupChangeLog {
 public:
  explicit GroupChangeLog(std::uint64_t run) : run_(run) {}

  void Add(const std::vector<PartitionId>& partitions) {
    for (const PartitionId partition : partitions) {
      journal_.Add(partition);
    }
  }

  ChangedGroups Read(const ChangeCursor& cursor) const {
    return {.cursor = {.run = run_, .seen = journal_.newest()},
            .partitions = journal_.ListAfter(cursor.run == run_ ? cursor.seen : 0)};
  }

 private:
  const std::uint64_t run_;
  ChangeJournal journal_;
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::ChangeCursor> {
  static void Visit(auto& archive, auto& cursor) { archive(cursor.run, cursor.seen); }
};
template <>
struct Fields<cluster::ChangedGroups> {
  static void Visit(auto& archive, auto& changed) { archive(changed.cursor, changed.partitions); }
};

}  // namespace quorate
