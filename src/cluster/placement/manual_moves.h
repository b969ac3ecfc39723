// ManualMoves lists the replicas that a person has moved to other nodes, or wants to be moved. Balancer carries
// that out, and leaves these repositories where they are for a day.
//
// The keys `move/PARTITION` of the meta partition have them (docs/formats/catalog.md), so an order survives the
// loss of any node.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/placement/member_plan.h"
#include "env/wall_clock.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Stands for an order that has ended: the repository only stays where it is.
inline constexpr MemberMove kEndedMove{};

class ManualMoves {
 public:
  using Moves = std::map<PartitionId, MemberMove>;

  // Both outlive it.
  ManualMoves(txn::TransactionManager& meta, const env::WallClock& clock)
      : meta_(meta), clock_(clock) {}

  ManualMoves(const ManualMoves&) = delete;
  ManualMoves& operator=(const ManualMoves&) = delete;

  // Replaces an earlier order for the partition. Blocks on the group of the meta partition.
  Status Order(PartitionId partition, const MemberMove& move);

  // Those of the last day, as this node's replica has them. Reads the store.
  Moves List() const;

  // These moves of List() have nothing left to do, so kEndedMove takes their place. Blocks as above.
  void End(const std::vector<PartitionId>& ended, const Moves& moves);

  // Removes older ones. Blocks as above, if there are any.
  void Forget();

 private:
  struct Record;

  Status ForEach(const std::function<void(PartitionId, const Record&)>& use) const;
  bool IsOld(const Record& record) const;
  // Nothing as `value` removes it. A newer order stays as it is.
  void Replace(PartitionId partition, const Record& record, std::optional<std::string> value);

  txn::TransactionManager& meta_;
  const env::WallClock& clock_;
};

}  // namespace quorate::cluster
