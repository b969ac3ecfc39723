// The changes of a repository, read from its history in the order of their commits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "txn/consumer.h"
#include "txn/snapshot.h"

namespace quorate::txn {

// The changes that one committed transaction made to a repository.
struct CommittedChange {
  struct Move {
    std::string name;  // The name of a reference, or "HEAD".
    std::optional<RefValue> before;
    std::optional<RefValue> after;

    friend bool operator==(const Move&, const Move&) = default;
  };
  struct ConfigMove {
    std::string name;
    std::vector<std::string> before;  // Empty: the name was not set.
    std::vector<std::string> after;

    friend bool operator==(const ConfigMove&, const ConfigMove&) = default;
  };
  struct LfsMove {
    std::string key;  // txn/lfs_records.h
    std::optional<std::string> before;
    std::optional<std::string> after;

    friend bool operator==(const LfsMove&, const LfsMove&) = default;
  };
  Lsn lsn;
  std::string transaction_id;  // 16 raw bytes.
  std::string actor;
  std::int64_t time_unix_micros = 0;
  // At least one of the three is not empty.
  std::vector<Move> moves;
  std::vector<ConfigMove> configs;
  std::vector<LfsMove> lfs{};

  friend bool operator==(const CommittedChange&, const CommittedChange&) = default;
};

// Returns the next changes for `consumer`: those of its repository after its acknowledged position,
// up to the position of `snapshot`. Returns the first `count_max`, or fewer if they have very many
// moves, and an empty list only if there are none. Every replica returns the same, whatever its log
// still has. Blocks. kCorruption.
Result<std::vector<CommittedChange>> ReadChanges(const Snapshot& snapshot, const Consumer& consumer,
                                                 std::size_t count_max,
                                                 ChangeKinds kinds = ChangeKinds::kAll);

}  // namespace quorate::txn
