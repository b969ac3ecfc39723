#include "objects/internal/files/unsynced_packs.h"

#include <optional>
#include <string_view>
#include <utility>

#include "objects/internal/common/pack_names.h"

namespace quorate::objects::internal {
namespace {

constexpr std::string_view kSuffix = ".unsynced";

}  // namespace

Status UnsyncedPacks::SetAside(Lsn durable) {
  set_aside_.clear();
  for (const std::string& name : QUORATE_TRY(files_.ListIfPresent(packs_))) {
    if (name.ends_with(kSuffix)) {  // Of a start that was cut off.
      set_aside_.insert(name);
      continue;
    }
    const std::optional<Lsn> newest = NewestEntryOf(name);
    if (newest && *newest > durable) {
      // Both files: the objects may be written again under the same name.
      std::string renamed = name + std::string(kSuffix);
      QUORATE_TRY(files_.Rename(packs_ + "/" + name, packs_ + "/" + renamed));
      set_aside_.insert(std::move(renamed));
    }
  }
  return Ok();
}

Status UnsyncedPacks::Remove() {
  for (const std::string& name : std::exchange(set_aside_, {})) {
    QUORATE_TRY(files_.RemoveAll(packs_ + "/" + name));
  }
  return Ok();
}

}  // namespace quorate::objects::internal
