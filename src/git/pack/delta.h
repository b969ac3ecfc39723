// Deltas: a target object as copies from a base and literal bytes (gitformat-pack). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::git {

// Returns the target. kInvalidArgument: the delta is malformed, reads outside of the base, or does
// not produce the declared size. kResourceExhausted: the target is larger than `size_max`.
Result<std::string> ApplyDelta(std::string_view base, std::string_view delta, std::size_t size_max);

// Returns the size of the target, for which the first kDeltaHeadBytesMax bytes of a delta suffice.
inline constexpr std::size_t kDeltaHeadBytesMax = 20;
Result<std::uint64_t> DeltaTargetSize(std::string_view delta);

// Returns a delta of at most `size_max` bytes, or nullopt if it finds none. Takes linear time.
// REQUIRES: `base` is smaller than 4 GiB.
std::optional<std::string> ComputeDelta(std::string_view base, std::string_view target,
                                        std::size_t size_max);

}  // namespace quorate::git
