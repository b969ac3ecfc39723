#include "objects/stored_packs.h"

#include <algorithm>
#include <vector>

#include "objects/internal/files/pack_files.h"
#include "objects/internal/repack/repack_plan.h"

namespace quorate::objects {

Result<bool> GainsByRepack(env::FileSystem& files, const std::string& root,
                           const ObjectStoreOptions& options) {
  const std::string folder = root + "/objects/pack";
  const std::vector<internal::PackFile> packs = QUORATE_TRY(internal::ListPacks(files, folder));
  const internal::MultiPackIndex index = internal::ReadMultiPackIndex(files, folder);
  return internal::IsIndexDue(packs, index, options.indexed_objects_min) ||
         internal::ChooseRepackBeside(packs, index).size() > 1;
}

Result<bool> MayEraseAlone(env::FileSystem& files, const std::string& root) {
  if (!files.Exists(root + "/objects/" + std::string(kDroppedFile))) {
    return false;
  }
  return std::ranges::any_of(QUORATE_TRY(internal::ListPacks(files, root + "/objects/pack")),
                             [](const internal::PackFile& pack) {
                               return !pack.is_shared && pack.bytes >= internal::kSharedBytesMin;
                             });
}

}  // namespace quorate::objects
