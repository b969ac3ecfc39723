// Deltas: a target object as copies from a base and literal bytes (gitformat-pack). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"

namespace quorate::git {

// Returns the target. kInvalidArgument: the delta is malformed, reads outside of the base, or does
// not produce the declared size. kResourceExhausted: the target is larger than `size_max`.
Result<std::string> ApplyDelta(std::string_view base, std::string_view delta, std::size_t size_max);

// Delta lets a caller look at the sizes before it applies the instructions.
struct Delta {
  std::uint64_t base_size = 0;
  std::uint64_t target_size = 0;
  std::string_view instructions{};
};
Result<Delta> ParseDelta(std::string_view delta, Padding padding = Padding::kRefused);
Result<std::string> ApplyDelta(std::string_view base, const Delta& delta);
// Passes the target to `sink` in pieces, some of which may be a single byte.
Status ApplyDelta(std::string_view base, const Delta& delta, const ByteSink& sink);

// Returns the size of the target, for which the first kDeltaHeadBytesMax bytes of a delta suffice.
inline constexpr std::size_t kDeltaHeadBytesMax = 20;
Result<std::uint64_t> DeltaTargetSize(std::string_view delta);

// Returns a delta of at most `size_max` bytes, or nullopt if it finds none. Takes linear time.
// REQUIRES: `base` is smaller than 4 GiB.
std::optional<std::string> ComputeDelta(std::string_view base, std::string_view target,
                                        std::size_t size_max);

}  // namespace quorate::git
