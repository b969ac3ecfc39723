#include "objects/internal/repack/merge_plan.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "objects/internal/pack_names.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint64_t kFactor = 2;

// What it costs to write a pack again. A few large files cost as much as many small objects.
std::uint64_t WeightOf(const PackFile& pack) {
  constexpr std::uint64_t kBytesPerObject = 4096;
  return pack.objects + pack.bytes / kBytesPerObject;
}

bool IsFromSmallPushes(const PackFile& pack) {
  return NewestEntryOf(pack.name).has_value();
}

}  // namespace

std::vector<PackFile> ChooseMerge(std::vector<PackFile> packs) {
  std::ranges::sort(packs, [](const PackFile& a, const PackFile& b) {
    return std::pair(!IsFromSmallPushes(a), WeightOf(a)) <
           std::pair(!IsFromSmallPushes(b), WeightOf(b));
  });
  // All up to `count` are joined: those from small pushes, and those that break the series.
  std::size_t count = 0;
  for (std::size_t i = 0; i < packs.size(); ++i) {
    if (IsFromSmallPushes(packs[i]) ||
        (i > 0 && WeightOf(packs[i]) < kFactor * WeightOf(packs[i - 1]))) {
      count = i + 1;
    }
  }
  std::uint64_t weight = 0;
  for (std::size_t i = 0; i < count; ++i) {
    weight += WeightOf(packs[i]);
  }
  while (count > 0 && count < packs.size() && WeightOf(packs[count]) < kFactor * weight) {
    weight += WeightOf(packs[count++]);
  }
  packs.resize(count);
  return packs;
}

std::vector<PackFile> ChooseMergeBeside(std::vector<PackFile> packs, const MultiPackIndex& index) {
  constexpr std::uint64_t kLargeIndexObjects = 100'000;
  constexpr std::size_t kSparedPacksMax = 32;
  if (index.objects >= kLargeIndexObjects && index.packs.size() <= kSparedPacksMax) {
    std::erase_if(packs, [&index](const PackFile& pack) {
      return std::ranges::count(index.packs, pack.name) > 0;
    });
  }
  return ChooseMerge(std::move(packs));
}

}  // namespace quorate::objects::internal
