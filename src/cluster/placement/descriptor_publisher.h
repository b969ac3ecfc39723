// DescriptorPublisher copies the members of the groups that this node leads to the meta partition. The leader of that
// partition also removes the descriptors of deleted repositories.
//
// Poll() is for one thread at a time, and blocks on this node only. IsPublished() is safe from any thread.
#pragma once

#include <atomic>
#include <memory>

#include "cluster/common/sweep_pace.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_registry.h"

namespace quorate::cluster {

class DescriptorPublisher {
 public:
  // The referenced objects must outlive the DescriptorPublisher.
  struct Deps {
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const Descriptors& descriptors;
    txn::TransactionManager& meta;
  };

  explicit DescriptorPublisher(const Deps& deps) : deps_(deps) {}

  // Publishes the changed members. Returns the failure of the last commit, whose changes the next
  // commit repeats.
  Status Poll();
  // Returns whether the meta partition has the group's members, or cannot store any yet.
  bool IsPublished(const Partition& partition) const;

 private:
  enum class Commit : std::uint8_t { kDone, kUnderWay, kFailed };

  const Deps deps_;
  SweepPace removals_;
  bool has_backlog_ = false;  // True if the last sweep did not fit into its transaction.
  const std::shared_ptr<std::atomic<Commit>> commit_ =
      std::make_shared<std::atomic<Commit>>(Commit::kDone);
};

}  // namespace quorate::cluster
