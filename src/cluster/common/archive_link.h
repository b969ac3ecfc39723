// ArchiveLink is what a node asks of its archiver, which starts later and stops earlier (archive/write/archiver.h).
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

// The meta partition has it once any node has written an archive.
inline constexpr const char* kArchiveIdKey = "archive/id";

// All are set, or none. What they use outlives Node::Stop().
struct ArchiveHooks {
  std::function<ArchiveDescription()> describe{};
  // The archive has the changes of a partition up to this entry. 0 if that is not known.
  std::function<Lsn(PartitionId)> archived{};
  // ArchiveWait::Await() for a repository of which this node has a replica.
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
  // Nothing: this node writes no archive.
  std::optional<ArchiveDescription> Describe() const {
    const ArchiveHooks hooks = Get();
    return hooks.describe ? std::optional(hooks.describe()) : std::nullopt;
  }
  // Without an archive nothing waits for one: kEverything.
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
