// ArchiveLink forwards a node's requests to its archiver, which starts later and stops earlier than
// the node (archive/write/archiver.h).
//
// Safe from any thread.
#pragma once

#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/descriptions.h"

namespace quorate::cluster {

// The meta partition has this key once any node has written an archive.
inline constexpr const char* kArchiveIdKey = "archive/id";

// Either all hooks are set, or none is. The objects that they use must outlive Node::Stop().
struct ArchiveHooks {
  std::function<ArchiveDescription()> describe{};
  // Returns the entry up to which the archive has the changes of a partition, or 0 if that entry is
  // not known.
  std::function<Lsn(PartitionId)> archived{};
  // Runs ArchiveWait::Await() for a repository of which this node has a replica.
  std::function<Status(const std::string& name)> catch_up{};
};

class ArchiveLink {
 public:
  static constexpr Lsn kEverything{std::numeric_limits<std::uint64_t>::max()};

  void Set(ArchiveHooks hooks) {
    const MutexLock lock(mutex_);
    hooks_ = std::move(hooks);
  }

  bool is_set() const { return Get().describe != nullptr; }
  // Describes the archive. Returns nullopt if this node writes none.
  std::optional<ArchiveDescription> Describe() const {
    const ArchiveHooks hooks = Get();
    return hooks.describe ? std::optional(hooks.describe()) : std::nullopt;
  }
  // Returns the entry up to which the partition is archived. Without an archive it returns
  // kEverything, so that no caller waits for one.
  Lsn ArchivedUpTo(PartitionId partition) const {
    const ArchiveHooks hooks = Get();
    return hooks.archived ? hooks.archived(partition) : kEverything;
  }
  Status CatchUp(const std::string& name) const {
    const ArchiveHooks hooks = Get();
    return hooks.catch_up ? hooks.catch_up(name) : Ok();
  }

 private:
  ArchiveHooks Get() const {
    const MutexLock lock(mutex_);
    return hooks_;
  }

  mutable Mutex mutex_;
  ArchiveHooks hooks_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
