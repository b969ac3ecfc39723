#include "git/pack/pack_reader.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <utility>

#include "git/pack/delta_resolver.h"

namespace quorate::git {

Result<std::vector<UnpackedObject>> ReadPack(ObjectFormat format, std::string_view pack,
                                             const PackReadLimits& limits,
                                             const FindBase& find_base, const OnPackObject& visit) {
  if (const Result<PackHeader> header = ParsePackHeader(pack);
      header && header->objects > limits.objects_max) {
    return Error(Code::kResourceExhausted, "pack has too many objects to unpack in memory");
  }
  std::vector<UnpackedObject> objects;
  absl::flat_hash_set<ObjectId> kept;
  std::size_t space = limits.memory_bytes_max;
  const auto keep = [&](const PackObject& object) -> Status {
    if (object.size > space) {
      return Error(Code::kResourceExhausted, "pack is too large to unpack in memory");
    }
    space -= object.size;
    // The first of two equal objects does not build on the second.
    if (kept.insert(object.id).second) {
      objects.push_back({object.id, object.type, std::string(*object.content), object.stored});
    }
    return visit ? visit(object) : Ok();
  };
  const auto find_outside = [&](const ObjectId& id) -> Result<std::optional<OutsideBase>> {
    Result<Object> base = find_base(id, limits.memory_bytes_max);
    if (!base && base.error().code() == Code::kNotFound) {
      return std::optional<OutsideBase>();
    }
    Object found = QUORATE_TRY(std::move(base));
    return std::optional(OutsideBase{found.type, HeldBytes::Of(std::move(found.content))});
  };

  // The scan streams only entries that declare more than the whole pack can inflate to. Those fail,
  // so `keep` gets a content with every object.
  PackScan scan(
      format,
      {.object_bytes_max = limits.memory_bytes_max,
       .too_large = Code::kResourceExhausted,
       .buffered_bytes_max = std::min(limits.memory_bytes_max, pack.size() * kDeflateRatioMax)},
      keep);
  // The checksum is never taken for an entry, so that a pack with too few is called cut off.
  const std::string_view body =
      pack.substr(0, pack.size() - std::min(pack.size(), RawSize(format)));
  QUORATE_TRY(scan.Add(body));
  QUORATE_TRY(scan.has_all_entries() ? scan.Add(pack.substr(body.size())) : Ok());
  ScannedPack scanned = QUORATE_TRY(scan.Finish());
  QUORATE_TRY(ResolveDeltas(scanned, pack, {.visit = keep, .find_base = find_outside}));
  std::ranges::sort(objects, {}, [](const UnpackedObject& object) { return object.stored.offset; });
  return objects;
}

}  // namespace quorate::git
