#include "objects/lost_pack.h"

#include <string_view>
#include <vector>

#include "objects/internal/pack_names.h"

namespace quorate::git {

Status CheckNoPackIsLost(env::FileSystem& files, const std::string& packs) {
  constexpr std::string_view kIndex = ".idx";
  Result<std::vector<std::string>> names = files.List(packs);
  if (!names && names.error().code() == Code::kNotFound) {
    return Ok();
  }
  for (const std::string& name : QUORATE_TRY(names)) {
    if (!name.starts_with("pack-") || !name.ends_with(kIndex)) {
      continue;
    }
    std::string stem = packs + "/";
    stem += name.substr(0, name.size() - kIndex.size());
    // In the order in which upkeep gives the files up.
    if (!files.Exists(stem + ".pack") && !files.Exists(stem + std::string(internal::kReplaced)) &&
        files.Exists(stem + std::string(kIndex))) {
      return Error(Code::kCorruption, stem + ".pack is missing");
    }
  }
  return Ok();
}

}  // namespace quorate::git
