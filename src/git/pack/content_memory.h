// ContentMemory decides where a reader of packs keeps the contents that it inflates or computes.
// By default, they are all in memory. Safe from any thread if `spill` is.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "git/pack/delta.h"
#include "git/pack/zlib.h"

namespace quorate::git {

// HeldBytes keeps the memory or the mapping alive into which it points.
struct HeldBytes {
  std::string_view bytes{};
  std::shared_ptr<const void> owner{};

  static HeldBytes Of(std::string bytes) {
    auto owner = std::make_shared<const std::string>(std::move(bytes));
    return {.bytes = *owner, .owner = owner};
  }
};

struct ContentMemory {
  // A larger content goes to `spill`, which keeps the `size` bytes that `write` passes to its sink
  // outside of the memory.
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  using Write = std::function<Status(const ByteSink&)>;
  std::function<Result<HeldBytes>(std::uint64_t size, const Write& write)> spill{};

  // These functions fail like InflateStored() and ApplyDelta(), or with the error of `spill`.
  Result<HeldBytes> Inflate(std::string_view stream, std::uint64_t size) const;
  Result<HeldBytes> Apply(std::string_view base, const Delta& delta) const;
};

}  // namespace quorate::git
