// These types describe the files of a repository, and the repacking and pruning that a user can
// request.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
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
  // The time of the last repack, since 1970-01-01 UTC. It is nullopt if there was none, or if a
  // crash lost the record.
  std::optional<std::chrono::microseconds> last_repacked{};
};

struct RepackOptions {
  bool everything = false;    // See objects::RepackRequest::everything.
  bool unshares = false;      // See objects::RepackRequest::unshares.
  bool omits_shared = false;  // See objects::RepackRequest::omits_shared.
  bool is_thrifty = false;    // See objects::RepackRequest::is_thrifty.
  // A stop request ends the repack early, which does no harm.
  std::stop_token cancelled{};
  // This function gets a line of text for each step.
  std::function<void(std::string_view line)> on_step{};
};

// Erasure selects the packs that lose the bytes of removed objects.
enum class Erasure : std::uint8_t {
  kAllPacks,
  // Only the repository's own packs are rewritten, and they also lose the objects that shared packs
  // have. The caller knows that the shared packs contain no secret.
  kOwnPacks,
};

struct PruneOptions {
  // An object stays, with all that it reaches, if a reference pointed at it within this much
  // running time.
  std::chrono::microseconds grace{};
  // Only these objects are removed, and those that cannot exist without them. If the list is empty,
  // all unneeded objects are removed.
  std::vector<git::ObjectId> named{};
  std::stop_token cancelled{};
  std::function<void(std::string_view line)> on_step{};
  // The objects that entries after this one have named stay, unless they are among `named`.
  // Maintenance::Prune() sets this position, unless `without_archive` is true.
  Lsn archived = ArchiveLink::kEverything;
  bool without_archive = false;
  // A purge names LFS files here, as it names objects in `named`. Only these files are removed,
  // unless a reference reaches a pointer to one.
  std::vector<Sha256Digest> named_lfs_files{};
  // Those of `named_lfs_files` that a bucket has lost. No pointer keeps them.
  std::vector<Sha256Digest> lost_lfs_files{};
  // See ForkOptions::is_complete. If this is false, a fork without references keeps all objects.
  bool fork_is_complete = false;
  // If true, LFS files to which the repository has no pointer at all are removed too. Otherwise
  // only the files whose pointers this pruning removes are considered.
  bool lfs_without_pointers = false;
  // The entries up to this one are older than `grace`, if a grace time is given.
  // Maintenance::Prune() sets this position.
  Lsn last_old{};
};

struct PruneReport {
  std::uint64_t objects = 0;  // The number of removed objects.
  Lsn entry{};                // The entry that removed the objects, or 0 if there were none.
  // The objects of PruneOptions::named that are still reachable. If there are any, nothing is
  // removed.
  std::vector<git::ObjectId> still_reached{};
  // True if changes before the grace time are not archived yet, so that their objects stay.
  bool waits_for_archive = false;
  std::uint64_t lfs_files = 0;  // The number of removed LFS files.
  std::uint64_t lfs_bytes = 0;
  // The objects of `still_reached` that are LFS pointers, each with the named LFS file that it
  // keeps.
  std::map<git::ObjectId, Sha256Digest> reached_pointers{};
  // True if objects stay because no object counts as old before kVersionOfRunningTime.
  bool waits_for_version = false;
};

}  // namespace quorate::cluster
