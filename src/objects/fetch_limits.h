// FetchLimits bounds the work and memory of planning one fetch in process.
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/result.h"

namespace quorate::objects {

// The defaults suit a first attempt, which gives up early. The next one sets `is_large`. If that fails, Git answers.
struct FetchLimits {
  // The most objects that the planner may examine, whether it sends them or only compares with them.
  std::uint32_t objects_max = 1024;
  // This lower limit replaces `objects_max` if a whole history must be walked without bitmaps. A fetch without a depth
  // or a common commit is seldom small, so giving up must be cheap.
  std::uint32_t clone_objects_max = 64;
  // If a fetch has more new commits than this, the planner uses bitmaps, which are then faster than comparing trees.
  std::uint32_t compared_commits_max = 256;
  // A large fetch omits files that the client has in older commits, as after a rebase or revert. The planner searches
  // one commit for each `bytes_per_known_commit` bytes of the files that it would send.
  std::uint32_t bytes_per_known_commit = 16 << 10;
  // The most bytes of commits, trees and tags that the planner may read.
  std::uint64_t bytes_max = 4 << 20;
  std::uint64_t memory_max = 65 << 20;
  // A large fetch uses the store's BitmapIndex, and each object that it finds restores part of the
  // read budget, up to `bytes_max`.
  bool is_large = false;
  std::stop_token cancelled{};
};

// These details mark the errors of a fetch that exceeds `objects_max` or `memory_max`.
struct TooManyFetchObjects final : ErrorDetail {};
struct TooMuchFetchMemory final : ErrorDetail {};

inline bool HasTooManyObjects(const Error& error) {
  return dynamic_cast<const TooManyFetchObjects*>(error.detail()) != nullptr;
}
inline bool NeedsMoreMemory(const Error& error) {
  return dynamic_cast<const TooMuchFetchMemory*>(error.detail()) != nullptr;
}

}  // namespace quorate::objects
