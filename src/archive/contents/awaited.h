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
  // The id of the cluster, in hexadecimal. A recovery creates a new id, and may lose the changes.
  std::string cluster{};
  Lsn lsn{};                           // The repository had a change at this entry.
  std::int64_t first_unix_micros = 0;  // The time of its first change.

  std::string Encode() const;
  static std::optional<Awaited> Decode(std::string_view text);
};

std::string AwaitedKeyOf(PartitionId partition);
std::optional<Awaited> FindAwaited(const ServerRecords& records, PartitionId partition);

struct FirstChanges {
  // True if the replica may have a change. If false, none is overdue until the replica changes.
  bool may_exist = false;
  std::optional<Awaited> overdue{};
};
// Examines this node's replica of a repository that has no archived position.
FirstChanges FindFirstChanges(const cluster::Metadata& metadata,
                              cluster::RepositoryManager& repositories, PartitionId partition,
                              std::int64_t now_unix_micros);

// Commits the keys of the overdue partitions among `lagging`, and removes obsolete keys. Returns
// the partitions that already had a position, or a key that remains valid.
Result<std::vector<PartitionId>> RecordAwaited(const cluster::Metadata& metadata,
                                               cluster::RepositoryManager& repositories,
                                               std::string_view archive,
                                               std::int64_t now_unix_micros,
                                               const std::vector<PartitionId>& lagging,
                                               const std::stop_token& cancelled);

}  // namespace quorate::archive
