// The cluster versions, and what begins with each (cluster_version.h).
#pragma once

#include <cstdint>

namespace quorate::cluster {

// 2: objects can be removed (docs/formats/objects.md), and repositories forked.
inline constexpr std::uint32_t kVersionOfRemovals = 2;
// 3: webhooks have an owner and a position within a push, and the history has the options of a push once.
inline constexpr std::uint32_t kVersionOfServiceLayer = 3;

// Also 3: a deletion is an entry of its group, the record of a fork names its origin, entries are linked, the meta
// partition has the members of the groups, and idle groups send no heartbeats.
inline constexpr std::uint32_t kVersionOfGroupRecords = 3;

// Also 3: repositories have a random id, and the archive has timelines and manifests (docs/formats/archive.md).
inline constexpr std::uint32_t kVersionOfManifests = 3;

// Also 3: the meta partition has the storages of GitLab, whose repositories are closed to other callers.
inline constexpr std::uint32_t kVersionOfStorages = 3;

// Also 3: entries name LFS files, partitions have locks, and repositories have former names.
inline constexpr std::uint32_t kVersionOfMovingIn = 3;

}  // namespace quorate::cluster
