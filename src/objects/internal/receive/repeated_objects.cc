#include "objects/internal/receive/repeated_objects.h"

#include <string>
#include <utility>
#include <vector>

#include "objects/internal/common/git_step.h"

namespace quorate::objects::internal {

Result<std::unique_ptr<IndexPack>> IndexWithoutRepeats(
    StoreContext& context, const IndexPack& refused, std::uint32_t objects,
    IndexPack::OnProgress on_progress, std::stop_token cancelled, const git::FsckLevels& levels) {
  const auto start = [&](std::vector<std::string> arguments) {
    return GitStep::Start(context.children, refused.Place(), cancelled, std::move(arguments));
  };
  const auto index =
      QUORATE_TRY(start({"index-pack", "-o", refused.index_path(), refused.pack_path()}));
  QUORATE_TRY(index->Finish([](std::string_view) { return Ok(); }));
  QUORATE_TRY(refused.CheckAddedBases());
  const auto list =
      QUORATE_TRY(start({"cat-file", "--batch-all-objects", "--batch-check=%(objectname)"}));
  // Copies the deltas of the pack and searches for no new ones.
  const auto pack =
      QUORATE_TRY(start({"pack-objects", "--stdout", "-q", "--window=0", "--delta-base-offset"}));
  QUORATE_TRY(list->Finish([&pack](std::string_view ids) { return pack->Write(ids); }));
  std::unique_ptr<IndexPack> indexing =
      QUORATE_TRY(IndexPack::Start(context, IndexPack::Checks::kStrict, objects,
                                   std::move(on_progress), std::move(cancelled), levels));
  QUORATE_TRY(pack->Finish([&indexing](std::string_view bytes) { return indexing->Write(bytes); }));
  QUORATE_TRY(indexing->Finish());
  return indexing;
}

}  // namespace quorate::objects::internal
