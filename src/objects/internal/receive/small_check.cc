#include "objects/internal/receive/small_check.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "objects/internal/receive/pack_check.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kMemoryBytesMax = 16 << 20;

Result<git::Object> Existing(const git::ObjectId& id, Result<std::optional<git::Object>> found) {
  std::optional<git::Object> object = QUORATE_TRY(std::move(found));
  return object ? Result<git::Object>(*std::move(object))
                : Error(Code::kNotFound, "object " + id.ToHex() + " does not exist");
}

}  // namespace

git::FindBase BasesForRedo(ObjectReader& reader) {
  return [&reader](const git::ObjectId& id, std::size_t size_max) {
    return Existing(id, reader.FindForRedo(id, size_max));
  };
}

Result<SmallPackObjects> CheckSmallPack(StoreContext& context, const git::FsckLevels& levels,
                                        std::string_view pack,
                                        const PackReceiver::FindPending& pending,
                                        WarningLines& warnings) {
  const git::PackReadLimits limits{
      .objects_max = std::numeric_limits<std::uint32_t>::max(),
      .memory_bytes_max = static_cast<std::size_t>(
          std::min<std::uint64_t>({kMemoryBytesMax, context.options.object_bytes_max,
                                   context.options.allocation_bytes_max}))};
  SmallPackObjects small;
  PackCheck check(context, levels, QUORATE_TRY(git::ParsePackHeader(pack)).objects, warnings,
                  pending);
  // Each replica must be able to unpack the pack. This sum bounds what any release needs for that.
  std::uint64_t unpacked = 0;
  std::uint64_t largest_base = 0;
  const auto find_base = [&](const git::ObjectId& id, std::size_t size_max) -> Result<git::Object> {
    git::Object base = QUORATE_TRY(Existing(id, context.reader.Find(id, size_max)));
    small.bases.push_back(id);
    largest_base = std::max<std::uint64_t>(largest_base, base.content.size());
    return base;
  };
  const auto visit = [&](const git::PackObject& object) {
    unpacked += object.size + (object.stored.base ? object.stored.size : 0);
    return check.Add(object);
  };
  small.objects = QUORATE_TRY(git::ReadPack(context.format, pack, limits, find_base, visit));
  const PackCheck::Remaining remaining = QUORATE_TRY(check.Finish());
  if (unpacked + largest_base > limits.memory_bytes_max || !remaining.special_files.empty() ||
      remaining.lacks_empty_tree) {
    return Error(Code::kResourceExhausted, "the pack cannot be checked in memory");
  }
  return small;
}

}  // namespace quorate::objects::internal
