#include "objects/internal/store/flush.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/fault_point.h"
#include "git/pack/zlib.h"
#include "objects/internal/common/pack_assembler.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/read/recent_objects.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

// Git's own limit. Longer chains make an object slow to read.
constexpr int kDeltaDepthMax = 50;

// Merges small packs into one. It copies the compressed bytes of each object, unless they are a delta that cannot
// be kept: only a base that the new pack already has will do, so that no two deltas can apply to
// each other.
class PackOfPushes {
 public:
  explicit PackOfPushes(git::ObjectFormat format) : assembler_(format) {}

  void Add(const RecentObjects::Pack& pack) {
    for (const git::UnpackedObject& object : *pack.objects) {
      if (!assembler_.Contains(object.id)) {
        Add(object,
            std::string_view(pack.bytes).substr(object.stored.offset, object.stored.length));
      }
    }
  }
  PackAssembler::Files Finish() { return assembler_.Finish(); }

 private:
  void Add(const git::UnpackedObject& object, std::string_view stream) {
    const git::StoredEntry& stored = object.stored;
    if (!stored.base) {
      assembler_.AddWhole(object.id, object.type, stored.size, stream);
      return;
    }
    const int depth = DepthOf(*stored.base) + 1;
    if (assembler_.Contains(*stored.base) && depth <= kDeltaDepthMax) {
      assembler_.AddDelta(object.id, *stored.base, stored.size, stream);
      depths_.emplace(object.id.raw(), depth);
      return;
    }
    assembler_.AddWhole(object.id, object.type, object.content.size(),
                        git::DeflateQuickly(object.content));
  }

  int DepthOf(const git::ObjectId& id) const {
    const auto found = depths_.find(id.raw());
    return found == depths_.end() ? 0 : found->second;
  }

  PackAssembler assembler_;
  std::unordered_map<std::string_view, int> depths_;  // Of deltas. The names are the packs' own.
};

}  // namespace

Result<Lsn> Flush::Run() {
  const MutexLock lock(mutex_);
  const RecentObjects::Packs packs = context_.recent.List();
  if (packs.empty()) {
    return newest_;
  }
  PackOfPushes merged(context_.format);
  Lsn newest = newest_;
  for (const auto& pack : packs) {
    merged.Add(*pack);
    newest = std::max(newest, pack->lsn);
  }
  const PackAssembler::Files files = merged.Finish();
  const std::string name = UnsyncedPackName(newest, files.checksum);
  QUORATE_FAULT("git.before_flush");
  // Git finds a pack by its index, so the pack must be there first.
  QUORATE_TRY(context_.PlaceFile(name + ".pack", files.pack));
  QUORATE_FAULT("git.flush_between_files");
  QUORATE_TRY(context_.PlaceFile(name + ".idx", files.index));
  context_.packed.OnChanged(name);
  QUORATE_TRY(context_.pack_table.AddToInventory(name, newest));
  QUORATE_FAULT("git.after_flush");
  newest_ = newest;
  context_.recent.Forget(packs);
  return newest_;
}

}  // namespace quorate::objects::internal
