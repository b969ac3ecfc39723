// This file defines the request and the reports of ObjectStore::Repack() and related calls.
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
  kLater,     // A repack would gain too little while more pushes may follow.
  kWhenIdle,  // A repack would gain a little, and should run once no push has come for a while.
  kSoon,      // There are so many packs that look-ups become slower.
};

// ReplacedPacks is the state of the packs that a repack has replaced while a `git` process could still read them. A
// later repack removes them.
enum class ReplacedPacks : std::uint8_t { kNone, kStillRead, kUnused };

struct RepackRequest {
  // The objects of the log entries up to this one are durable, so the log will not bring them again.
  Lsn durable;
  // A restart of this node alone does not install the entries up to this one again, so the repack may erase the objects
  // that they have dropped. With 0, `durable` applies.
  Lsn durable_here{};
  // The objects that the references point at. The bitmap and the commit-graph cover what they reach.
  std::vector<git::ObjectId> tips{};
  // If true, the repack also erases dropped objects from packs that other stores share. Together with `everything`, no
  // pack stays shared.
  bool unshares = false;
  // If `purged` is not empty, `unshares` applies only to the packs that have one of these ids among their dropped
  // objects.
  std::vector<git::ObjectId> purged{};
  // If true, a pack that is rewritten without its dropped objects also loses the objects that an intact shared pack
  // has. The repack then reads all shared packs.
  bool omits_shared = false;
  // If true, the repack merges all packs into one, however large they are, except those that other stores share.
  bool everything = false;
  // True if more pushes may follow. The repack then renews the multi-pack index only if clones have spent enough work
  // on the objects that it lacks (decision 0078).
  bool is_thrifty = false;
  // The most bytes that the repack may write. Repack() fails with kResourceExhausted rather than fill the disk.
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  // This higher limit applies to erasing removed objects, which frees space afterwards. No new pack grows beyond it.
  // With 0, `bytes_max` applies.
  std::uint64_t bytes_max_in_need = 0;
  // The roots of related stores on this node, the closest first. Their packs and derived indexes are linked if they fit.
  std::vector<std::string> relatives{};
  // The names of the packs whose hard links related stores on this node have lost. These packs count as shared, so that
  // a repair can link them again.
  std::set<std::string> lost_by_relatives{};
  // A stop request ends the work early. Repack() then fails with kCancelled, and leaves the store intact.
  std::stop_token cancelled{};
  // Repack() calls this with one line for each step, without a newline.
  std::function<void(std::string_view line)> on_step = [](std::string_view) {};
};

struct RepackReport {
  std::uint64_t loose_packed = 0;  // The number of loose objects that moved into a pack.
  std::uint64_t packs_repacked = 0;
  std::uint64_t objects = 0;  // The number of objects in the repacked pack.
};

// StoreFigures counts the files and the objects of a store.
struct StoreFigures {
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  std::uint64_t packs = 0;
  // The number of packed objects. An object that is in two packs counts twice.
  std::uint64_t objects = 0;
  std::uint64_t indexed = 0;        // Objects that the multi-pack index and the bitmap cover.
  std::uint64_t loose_objects = 0;  // The next repack moves them into a pack.
  std::uint64_t repackable = 0;     // The number of packs that the next repack merges.
};

}  // namespace quorate::objects
