// A RecoveryReport lists the data that a node has set aside, and shows whether the node serves what
// its last recovery has promised. It holds plain values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"

namespace quorate::cluster {

struct RecoveryReport {
  // A former replica. Purges do not reach it.
  struct SetAside {
    PartitionId partition;
    // The result of NameOfPartition().
    std::string repository;
    // The path of the replica's folder. It is empty for a catalog, which has no folder.
    std::string path;
    // True if a recovery did not choose this replica, so that only an operator discards it.
    // Otherwise its group may yet turn out to have all of its data.
    bool unchosen = false;
  };
  struct Difference {
    PartitionId partition;
    std::string repository;
    std::string what;  // A sentence without its subject, the repository.
  };

  std::vector<SetAside> set_aside{};
  std::uint64_t unchecked = 0;  // Groups that have yet to be compared with the plan.
  std::vector<Difference> differences{};
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::RecoveryReport::SetAside> {
  static void Visit(auto& archive, auto& one) {
    archive(one.partition, one.repository, one.path, one.unchosen);
  }
};
template <>
struct Fields<cluster::RecoveryReport::Difference> {
  static void Visit(auto& archive, auto& one) { archive(one.partition, one.repository, one.what); }
};
template <>
struct Fields<cluster::RecoveryReport> {
  static void Visit(auto& archive, auto& report) {
    archive(report.set_aside, report.unchecked, report.differences);
  }
};

}  // namespace quorate
