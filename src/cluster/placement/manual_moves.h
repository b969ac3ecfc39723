// ManualMoves lists the replicas that an administrator has moved to other nodes, or wants to be
// moved. Balancer carries out these orders, and leaves these repositories where they are for a day.
//
// The keys `move/PARTITION` of the meta partition store the orders (docs/formats/catalog.md), so an
// order survives the loss of any node.
//
// Safe from any thread.
#pragma once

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

  // `meta` and `clock` must outlive this object.
  ManualMoves(txn::TransactionManager& meta, const env::WallClock& clock)
      : meta_(meta), clock_(clock) {}

  ManualMoves(const ManualMoves&) = delete;
  ManualMoves& operator=(const ManualMoves&) = delete;

  // Stores an order, which replaces an earlier order for the partition. Blocks on the group of the
  // meta partition.
  Status Order(PartitionId partition, const MemberMove& move);

  // Returns the orders of the last day, as this node's replica has them. Reads the store.
  Moves List() const;

  // Replaces the finished moves `ended` by kEndedMove. `moves` is a result of List(). Blocks like
  // Order().
  void End(const std::vector<PartitionId>& ended, const Moves& moves);

  // Removes the orders that are older than a day. Blocks like Order() if there are any.
  void Forget();

 private:
  struct Record;

  std::vector<Record> Read() const;
  bool IsOld(const Record& record) const;
  // Replaces the record by `value`, or removes it if `value` is `nullopt`. A newer order stays as
  // it is.
  void Replace(const Record& record, std::optional<std::string> value);

  txn::TransactionManager& meta_;
  const env::WallClock& clock_;
};

}  // namespace quorate::cluster
