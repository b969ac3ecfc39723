// ResolveDeltas() is the second pass of the indexer, after PackScan. It applies each delta once,
// depth first from each whole object, and names the result. Nothing recurses.
//
// Each thread holds a delta, its result, and bases of DeltaWork::bases_bytes_max together. It forgets
// the oldest bases beyond that, and computes them again when it returns to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <stop_token>
#include <string_view>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "git/pack/content_memory.h"
#include "git/pack/pack_scan.h"

namespace quorate::git {

struct OutsideBase {
  ObjectType type;
  HeldBytes content;
};

// With several threads, each of the functions except `on_progress` is called by all of them.
struct DeltaWork {
  OnPackObject visit;
  // Finds a base that the pack lacks. It may be asked for the same base again.
  std::function<Result<std::optional<OutsideBase>>(const ObjectId&)> find_base;

  ContentMemory memory{};
  // A base that was spilled counts with ContentMemory::bytes_max.
  std::uint64_t bases_bytes_max = std::numeric_limits<std::uint64_t>::max();

  std::size_t threads = 1;  // The calling thread is one of them.
  std::stop_token cancelled{};
  std::function<void(std::uint32_t resolved)> on_progress{};
};

// Completes the entries of `pack`, which PackScan has made of `bytes`. Returns the error of one of
// the caller's functions, kCancelled, PackLimits::too_large, or kInvalidArgument if a delta is
// malformed or has no base.
Status ResolveDeltas(ScannedPack& pack, std::string_view bytes, const DeltaWork& work);

}  // namespace quorate::git
