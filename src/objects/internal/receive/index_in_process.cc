#include "objects/internal/receive/index_in_process.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "git/pack/pack_indexing.h"
#include "objects/internal/receive/small_check.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

// More objects rarely fit into the memory of a check, so the attempt would be wasted.
constexpr std::uint32_t kInProcessObjectsMax = 1000;
// Half of what admission reserves for a large push, because the buffer grows by doubling.
constexpr std::uint64_t kInProcessBytesMax = 4 << 20;

// Counts one pack in ObjectCache::indexings while it lives.
class IndexingTurn {
 public:
  explicit IndexingTurn(ObjectCache& cache)
      : cache_(cache), granted_(cache.indexings++ < cache.indexings_max) {}
  ~IndexingTurn() { --cache_.indexings; }
  IndexingTurn(const IndexingTurn&) = delete;
  IndexingTurn& operator=(const IndexingTurn&) = delete;

  bool granted() const { return granted_; }

 private:
  ObjectCache& cache_;
  const bool granted_;
};

// Like Git, compares the bytes of an object that the store has already.
bool AgreesWithStore(ObjectReader& reader, const git::UnpackedObject& object) {
  const Result<std::optional<SharedObject>> stored =
      reader.FindQuickly(object.id, object.content.size());
  return stored && (!stored->has_value() ||
                    ((*stored)->type == object.type && (*stored)->content == object.content));
}

std::unique_ptr<IndexPack> WriteQuarantine(StoreContext& context, std::string_view pack,
                                           std::vector<git::UnpackedObject> objects,
                                           std::vector<git::UnpackedObject> bases) {
  IndexPack::Heads heads;
  for (const auto* const list : {&objects, &bases}) {
    for (const git::UnpackedObject& object : *list) {
      heads.emplace_back(object.id, ObjectHead{object.type, object.content.size()});
    }
  }
  const std::optional<git::CompletedPack> completed =
      git::CompletePack(context.format, pack, std::move(objects), std::move(bases));
  if (!completed) {
    return nullptr;
  }
  Result<std::unique_ptr<IndexPack>> written = IndexPack::Of(context, *completed, std::move(heads));
  return written ? *std::move(written) : nullptr;
}

}  // namespace

bool MayIndexInProcess(const StoreContext& context, std::uint32_t objects, std::uint64_t bytes) {
  return context.cache->indexings_max > 0 && objects <= kInProcessObjectsMax &&
         bytes <= kInProcessBytesMax;
}

IndexedInProcess CheckAndIndex(StoreContext& context, const git::FsckLevels& levels,
                               std::string_view pack) {
  const IndexingTurn turn(*context.cache);
  if (!turn.granted()) {
    return {};
  }
  std::vector<git::UnpackedObject> bases;
  Result<SmallPackObjects> checked = CheckSmallPack(context, levels, pack, {}, &bases);
  const auto agrees = [&context](const git::UnpackedObject& object) {
    return AgreesWithStore(context.reader, object);
  };
  if (!checked || !std::ranges::all_of(checked->objects, agrees)) {
    return {};
  }
  if (!IsApproved(*context.cache, checked->special_files, levels)) {
    return {.unapproved = std::move(checked->special_files)};
  }
  return {.pack = WriteQuarantine(context, pack, std::move(checked->objects), std::move(bases)),
          .warnings = std::move(checked->warnings)};
}

std::unique_ptr<IndexPack> IndexLogged(StoreContext& context, const PackRecord& record) {
  const IndexingTurn turn(*context.cache);
  // Each object of the push may have added a base.
  if (!turn.granted() || !MayIndexInProcess(context, record.objects / 2, record.size)) {
    return nullptr;
  }
  const auto no_base = [](const git::ObjectId&, std::size_t) -> Result<git::Object> {
    return Error(Code::kNotFound, "the pack is thin");
  };
  Result<std::vector<git::UnpackedObject>> objects =
      git::ReadPack(context.format, record.inline_bytes, {.objects_max = record.objects}, no_base);
  return objects ? WriteQuarantine(context, record.inline_bytes, *std::move(objects), {}) : nullptr;
}

}  // namespace quorate::objects::internal
