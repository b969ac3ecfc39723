#include "offload/deletion.h"

#include <algorithm>
#include <cstddef>

#include "base/fault_point.h"
#include "env/in_parallel.h"
#include "offload/records.h"

namespace quorate::offload {

Status DeleteCopies(const Place& place, std::span<const DoomedCopy> doomed) {
  constexpr std::size_t kCopiesPerEntry = 250;
  while (!doomed.empty()) {
    const std::span<const DoomedCopy> some = doomed.first(std::min(doomed.size(), kCopiesPerEntry));
    doomed = doomed.subspan(some.size());
    const Moment now = QUORATE_TRY(Moment::Take(place.node.metadata()));
    archive::KeyValues values;
    archive::KeyValues expected;
    for (const DoomedCopy& one : some) {
      values.insert({{one.mark, std::nullopt},
                     {KeyOf(kDamagedKeys, one.copy), std::nullopt},
                     {KeyOf(kDeletedKeys, one.copy), now.stamp()}});
      expected.emplace(one.mark, one.stamp);
    }
    QUORATE_TRY(archive::CommitKeys(place.node.meta(), values, place.cancelled, expected));
    QUORATE_FAULT("offload.before_delete");
    QUORATE_TRY(env::InParallel(some.size(), [&](std::size_t i) {
      return place.files.plain().Remove(some[i].copy.path());
    }));
    place.logger.Info("LFS files deleted in the bucket", {{"files", some.size()}});
  }
  return Ok();
}

}  // namespace quorate::offload
