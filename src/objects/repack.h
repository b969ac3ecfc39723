// What a node asks of ObjectStore::Repack() and hears from it.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "git/object/object_id.h"

namespace quorate::objects {

enum class RepackNeed : std::uint8_t {
  kNone,
  kLater,     // Too little would be gained while more pushes may follow.
  kWhenIdle,  // A little would be gained: when no push has come for a while.
  kSoon,      // The packs are so many that look-ups become slower.
};

// Packs that a repack has replaced while a `git` process could read them. A later repack removes them.
enum class ReplacedPacks : std::uint8_t { kNone, kStillRead, kUnused };

struct RepackRequest {
  // The objects of entries up to here are durable: the log will not bring them again.
  Lsn durable;
  // The same for a start of this node alone; 0: as above. What earlier entries have dropped may lose its bytes.
  Lsn durable_here{};
  // What the references point at. The bitmap and the commit-graph begin there.
  std::vector<git::ObjectId> tips{};
  // Objects that were dropped leave packs that other stores share, too. With `everything`, no pack stays shared.
  bool unshares = false;
  // If there are any, `unshares` applies only to the packs that have one of these among their dropped objects.
  std::vector<git::ObjectId> purged{};
  // A pack that loses dropped objects also loses those that an intact shared pack has. Reads all shared packs.
  bool omits_shared = false;
  // Joins all packs into one, however large they are, except those that other stores share.
  bool everything = false;
  // More pushes may follow, so it renews the multi-pack index only if clones have missed that enough (decision 0078).
  bool is_thrifty = false;
  // The most that it may write: Repack() fails with kResourceExhausted rather than fill the disk.
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  // The same for erasing removed objects, which frees space afterwards. No new pack grows beyond it. 0: `bytes_max`.
  std::uint64_t bytes_max_in_need = 0;
  // The roots of related stores on this node, the closest first. Their packs and derived indexes are linked if they fit.
  std::vector<std::string> relatives{};
  // The packs whose links related stores on this node have lost. They count as shared, so that a repair can link them again.
  std::set<std::string> lost_by_relatives{};
  // Ends the work early: Repack() fails with kCancelled, and no harm is done.
  std::stop_token cancelled{};
  // Gets a line for each step, without its end.
  std::function<void(std::string_view line)> on_step = [](std::string_view) {};
};

struct RepackReport {
  std::uint64_t loose_packed = 0;  // Loose objects that moved into a pack.
  std::uint64_t packs_repacked = 0;
  std::uint64_t objects = 0;  // In the joint pack.
};

// The files of a store.
struct StoreFigures {
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  std::uint64_t packs = 0;
  std::uint64_t objects = 0;        // In packs; one that is in two packs counts twice.
  std::uint64_t indexed = 0;        // Objects that the multi-pack index and the bitmap cover.
  std::uint64_t loose_objects = 0;  // The next repack moves them into a pack.
  std::uint64_t repackable = 0;     // Packs that the next repack joins.
};

}  // namespace quorate::objects
