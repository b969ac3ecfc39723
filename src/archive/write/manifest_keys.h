// ManifestKeys knows how the keys of the next manifest differ from those of the last one, without reading all of them.
//
// A manifest has the keys of the meta partition. It also has an awaited/ key for each replica of this node whose first
// changes are overdue, because the first manifest of an archive precedes RecordAwaited(). Only a replica that is open can
// change, so sleeping ones are read at the first call and then daily.
//
// One thread at a time. Calls with a snapshot block on the store, and may be repeated after an error.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "archive/contents/positions.h"
#include "archive/format/server_records.h"
#include "base/result.h"
#include "cluster/meta/key_watch.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"
#include "env/clock.h"

namespace quorate::archive {

class ManifestKeys {
 public:
  // All references must outlive this object.
  ManifestKeys(const cluster::Metadata& metadata, cluster::RepositoryManager& repositories,
               const env::Clock& clock);

  // `archive` is the id of the archive, or empty while that is unknown.
  Status AdvanceTo(const txn::Snapshot& meta, const std::string& archive);

  // The following methods refer to the snapshot of the last AdvanceTo().

  // If this returns false, differences() is incomplete, and the next manifest needs TakeAll().
  bool knows_differences() const { return knows_differences_; }
  // Returns the differences since the last TakeChanges() or TakeAll().
  const cluster::KeyDifferences& differences() const { return differences_; }
  RecordChanges TakeChanges();
  Result<PackedRecords> TakeAll(const txn::Snapshot& meta);
  // Returns removals for old clock faults, and for some positions whose repositories no longer
  // exist.
  Result<KeyValues> FindObsolete(const txn::Snapshot& meta) const;

 private:
  std::set<PartitionId> TakeChangedReplicas();
  Status Survey(const txn::Snapshot& meta, std::set<PartitionId>& to_check) const;
  Status Check(const txn::Snapshot& meta, PartitionId partition);
  void SetAwaited(const std::string& key, std::optional<std::string> value);
  bool IsOfArchive(std::string_view position) const { return position.starts_with(archive_); }

  const cluster::Metadata& metadata_;
  cluster::RepositoryManager& repositories_;
  const env::Clock& clock_;
  const std::shared_ptr<cluster::KeyWatch> watch_;
  cluster::KeyDifferences differences_;
  bool knows_differences_ = false;

  std::string archive_;
  // The time of the last survey of all replicas, or nullopt if one is due.
  std::optional<std::chrono::nanoseconds> surveyed_at_;
  std::map<PartitionId, Lsn> open_;
  std::uint64_t closed_cursor_ = 0;
  // The awaited/ keys for the manifest, whether they are committed or not.
  ServerRecords awaited_;
  // Repositories whose first changes are not overdue yet.
  std::set<PartitionId> young_;
  // Partitions that have a position but no repository.
  std::set<PartitionId> orphans_;
};

}  // namespace quorate::archive
