// Integer types that the compiler does not let us mix up.
#pragma once

#include <compare>
#include <cstdint>
#include <utility>

namespace quorate {

template <class Tag>
struct StrongId {
  std::uint64_t value = 0;

  friend auto operator<=>(const StrongId&, const StrongId&) = default;
  StrongId Next() const { return StrongId{value + 1}; }

  template <class H>
  friend H AbslHashValue(H h, const StrongId& id) {
    return H::combine(std::move(h), id.value);
  }
};

using Lsn = StrongId<struct LsnTag>;    // A position in one partition's log (= Raft index).
using Term = StrongId<struct TermTag>;  // A Raft term.
using PartitionId = StrongId<struct PartitionTag>;  // 1 is the meta partition; 0 is none.
using ReplicaId = StrongId<struct ReplicaTag>;      // A replica within its group; 0 is none.
using NodeId = StrongId<struct NodeTag>;            // A `quorate serve` process; 0 is none.

// Names the data of one replica on one node: the prefix of its keys and its folder. A node stores its first replica of a
// partition under the partition's id. A copy that replaces the replica gets another storage id, so that both can exist side
// by side. Logs, metrics and messages name the partition instead.
using StorageId = StrongId<struct StorageTag>;

// A repository within its partition. The first is 1; later ones are forks of it.
using RepositoryId = StrongId<struct RepositoryTag>;

// The position of an entry. Raft guarantees that two entries with the same position are equal.
struct Position {
  Lsn lsn;
  Term term;

  friend auto operator<=>(const Position&, const Position&) = default;
};

inline constexpr PartitionId kMetaPartition{1};

// The storage ids of one partition are this far apart (docs/formats/data_directory.md).
inline constexpr std::uint64_t kStorageIdStep = std::uint64_t{1} << 40;

constexpr PartitionId PartitionOf(StorageId storage_id) {
  return PartitionId{storage_id.value % kStorageIdStep};
}

// Returns the storage id of a node's first replica of `partition`. LocalRecords::StoredAs() returns the one in use.
constexpr StorageId FirstStorageId(PartitionId partition) {
  return StorageId{partition.value};
}

// Returns the storage id of the copy that replaces the data under `storage_id`.
constexpr StorageId NextStorageId(StorageId storage_id) {
  return StorageId{storage_id.value + kStorageIdStep};
}

// Every log begins after this position. Groups are bootstrapped at LSN 5 and term 1, never at 0, so
// that a new replica with an empty configuration cannot replay the log from its first entry.
inline constexpr Position kBootstrapPosition{Lsn{5}, Term{1}};

}  // namespace quorate
