// A repository without segments may be empty, or its segments may never have arrived. The key awaited/PARTITION of the
// meta partition tells the two apart. It exists while the first changes of a repository are overdue, and the manifest
// copies it. A restore that ends before that entry fails.
//
// Calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/server_records.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

inline constexpr std::string_view kAwaitedKeys = "awaited/";

struct Awaited {
  std::string
      cluster{};  // Its id, in hexadecimal. A recovery makes a new one, and may lose the changes.
  Lsn lsn{};      // The repository had a change at this entry.
  std::int64_t first_unix_micros = 0;  // The time of its first change.

  std::string Encode() const;
  static std::optional<Awaited> Decode(std::string_view text);
};

std::string AwaitedKeyOf(PartitionId partition);
std::optional<Awaited> FindAwaited(const ServerRecords& records, PartitionId partition);

struct FirstChanges {
  bool may_exist = false;  // Otherwise none becomes overdue before the replica changes.
  std::optional<Awaited> overdue{};
};
// Of this node's replica of a repository without a position.
FirstChanges FindFirstChanges(const cluster::Metadata& metadata,
                              cluster::RepositoryManager& repositories, PartitionId partition,
                              std::int64_t now_unix_micros);

// Commits the keys of those among `lagging` that are overdue, and removes the keys that are obsolete.
// Returns those that had a position, or a key that stays, before the call.
Result<std::vector<PartitionId>> RecordAwaited(const cluster::Metadata& metadata,
                                               cluster::RepositoryManager& repositories,
                                               std::string_view archive,
                                               std::int64_t now_unix_micros,
                                               const std::vector<PartitionId>& lagging,
                                               const std::stop_token& cancelled);

}  // namespace quorate::archive
