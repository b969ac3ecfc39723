#include "git/pack/content_memory.h"

namespace quorate::git {

Result<HeldBytes> ContentMemory::Inflate(std::string_view stream, std::uint64_t size) const {
  if (size <= bytes_max) {
    return HeldBytes::Of(QUORATE_TRY(InflateStored(stream, size)));
  }
  return spill(size, [&](const ByteSink& sink) -> Status {
    QUORATE_TRY(InflateInto(stream, size, sink));
    return Ok();
  });
}

Result<HeldBytes> ContentMemory::Apply(std::string_view base, const Delta& delta) const {
  if (delta.target_size <= bytes_max) {
    return HeldBytes::Of(QUORATE_TRY(ApplyDelta(base, delta)));
  }
  return spill(delta.target_size,
               [&](const ByteSink& sink) { return ApplyDelta(base, delta, sink); });
}

}  // namespace quorate::git
