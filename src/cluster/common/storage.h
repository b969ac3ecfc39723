// What a node reports about the files of a repository, and how they are joined on request.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "cluster/common/archive_link.h"
#include "git/object/object_id.h"
#include "objects/repack.h"

namespace quorate::cluster {

struct StorageDescription {
  objects::StoreFigures files{};
  objects::RepackNeed need = objects::RepackNeed::kNone;
  // When packs were last joined, since 1970-01-01 UTC. Nothing: never, or a crash lost the record.
  std::optional<std::chrono::microseconds> last_repacked{};
};

struct RepackOptions {
  bool everything = false;    // objects::RepackRequest::everything
  bool unshares = false;      // objects::RepackRequest::unshares
  bool omits_shared = false;  // objects::RepackRequest::omits_shared
  bool is_thrifty = false;    // objects::RepackRequest::is_thrifty
  // Ends the work early, and no harm is done.
  std::stop_token cancelled{};
  // Gets a line for each step.
  std::function<void(std::string_view line)> on_step{};
};

// Which packs lose the bytes of removed objects.
enum class Erasure : std::uint8_t {
  kAllPacks,
  kOwnPacks,  // They also lose what shared packs have. The caller knows that those have no secret.
};

struct PruneOptions {
  // What a reference pointed at within this running time stays, with all that it reaches.
  std::chrono::microseconds grace{};
  // Only these, and what cannot do without them; none: everything that nobody needs.
  std::vector<git::ObjectId> named{};
  std::stop_token cancelled{};
  std::function<void(std::string_view line)> on_step{};
  // What later entries have named stays, unless it is among `named`. Maintenance::Prune() sets it, except `without_archive`.
  Lsn archived = ArchiveLink::kEverything;
  bool without_archive = false;
  // For a purge, like `named`: only these LFS files, unless a reference reaches a pointer to one.
  std::vector<Sha256Digest> named_lfs_files{};
  // ForkOptions::is_complete. Otherwise a fork without references keeps all objects.
  bool fork_is_complete = false;
  // Also the LFS files whose pointers this pruning does not remove, because the repository has none.
  bool lfs_without_pointers = false;
  // With a `grace`: the entries up to here are older. Maintenance::Prune() sets it.
  Lsn last_old{};
};

struct PruneReport {
  std::uint64_t objects = 0;  // That are removed.
  Lsn entry{};                // Which removed them; 0: there were none.
  // Of PruneOptions::named. If there are any, nothing is removed.
  std::vector<git::ObjectId> still_reached{};
  bool waits_for_archive =
      false;  // Changes before the grace time are not archived, so their objects stay.
  std::uint64_t lfs_files = 0;  // That are removed.
  std::uint64_t lfs_bytes = 0;
  // Those of `still_reached` that are pointers, each with the named LFS file that it keeps.
  std::map<git::ObjectId, Sha256Digest> reached_pointers{};
  bool waits_for_version = false;  // Nothing is old before kVersionOfRunningTime.
};

}  // namespace quorate::cluster
