// Consumers read a repository's committed changes in order, at least once, each from its own
// position.
//
// A consumer is a record of the partition's state that users cannot reach as a key. Transactions
// create, acknowledge and remove it. The position is therefore the same on every replica and
// survives crashes and changes of leader. Consumers read the repository's history (ReadChanges()),
// which is kept as long as the repository, so they never miss a change.
//
// A stored consumer may be marked as cut off: it has lost entries. No code sets this mark, and it
// stays until the consumer is created again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace quorate::txn {

class Snapshot;

// For each repository, approximately: two concurrent creations may exceed it.
inline constexpr std::size_t kConsumersMax = 64;
inline constexpr std::size_t kConsumerNameBytesMax = 64;

struct Consumer {
  RepositoryId repository;
  std::string name;
  Lsn acknowledged{};  // Everything up to here was taken care of.
  Lsn created{};
  // Set if the stored consumer is cut off: it has lost the entries in
  // [lost_first, lost_last]. Otherwise 0.
  Lsn lost_first{};
  Lsn lost_last{};

  bool cut_off() const { return lost_first != Lsn{}; }
  friend bool operator==(const Consumer&, const Consumer&) = default;
};

// The detail of a kNotFound error when a consumer was cut off.
struct ConsumerCutOff final : ErrorDetail {
  Lsn lost_first;
  Lsn lost_last;
};
// Null if `error` has no such detail.
const ConsumerCutOff* CutOffOf(const Error& error);

// kInvalidArgument unless `name` has 1 to kConsumerNameBytesMax characters of A-Z a-z 0-9 . _ - and
// does not begin with a dot.
Status CheckConsumerName(std::string_view name);

// All of these block. kNotFound: no such consumer. kCorruption.
Result<Consumer> FindConsumer(const Snapshot& snapshot, RepositoryId repository,
                              std::string_view name);
// As FindConsumer(), and kNotFound with ConsumerCutOff if it was cut off.
Result<Consumer> FindFollowingConsumer(const Snapshot& snapshot, RepositoryId repository,
                                       std::string_view name);
// By name.
Result<std::vector<Consumer>> ListConsumers(const Snapshot& snapshot, RepositoryId repository);
// Those of all repositories, by repository and name.
Result<std::vector<Consumer>> ListConsumers(const Snapshot& snapshot);

// The entries of the snapshot that it has not acknowledged. 0 if none of them changed the
// repository, or if it was cut off.
Result<std::uint64_t> LagOf(const Consumer& consumer, const Snapshot& snapshot);

}  // namespace quorate::txn
