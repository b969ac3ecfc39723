// StoredNames reads the catalog of a stopped node, with the tail of its log. It keeps only that tail in memory. Safe from
// any thread; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "exporter/receipt.h"
#include "exporter/stopped_data.h"
#include "txn/snapshot.h"
#include "txn/stored_tail.h"

namespace quorate::exporter {

struct NamedPartition {
  std::string name{};
  PartitionId partition{};
  std::uint64_t identity = 0;  // cluster::RepositoryIdentity::random
  bool is_fork = false;
  bool is_unfinished = false;  // A fork or copy that no client could find yet.
  bool is_nameless = false;    // The catalog has no record of it.
  bool ends_in_tail = false;   // The tail of the catalog deletes it.
  std::string warning{};
};

class StoredNames {
 public:
  // `data` outlives it.
  explicit StoredNames(const StoppedData& data);

  // Visits each repository that exists before or after the tail, and then the replicas without a name. Returns the first
  // damage of the catalog.
  Status ForEach(const std::function<void(NamedPartition)>& visit) const;
  CatalogVersion version() const;
  // False if the catalog may have lost records, have another history, or be confused with that of another cluster.
  bool IsReliable() const;
  // Without the position of the replica.
  Edition EditionOf(const NamedPartition& named) const;
  // Follows a rename.
  std::string FindPresentName(const std::string& name) const;
  // The ids of objects and LFS files in hexadecimal, with the times of their purges. Only a cluster with an archive has them.
  std::map<std::string, std::int64_t> FindPurges(PartitionId partition) const;

 private:
  using Visit = std::function<void(std::string_view rest, std::string_view value)>;
  Status ForEachApplied(std::string_view prefix, const Visit& visit) const;
  void ForEachInTail(std::string_view prefix, const Visit& visit) const;

  const StoppedData& data_;
  Result<txn::Snapshot> state_;
  txn::StoredTail tail_;
};

}  // namespace quorate::exporter
