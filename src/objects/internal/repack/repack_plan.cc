#include "objects/internal/repack/repack_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "objects/internal/common/pack_names.h"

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

// How many objects the index may lack. Each clone walks those, and renewing it costs by the size of the store.
std::uint64_t UnindexedMax(std::uint64_t objects) {
  return std::clamp<std::uint64_t>(20'000, objects / 100, objects / 10);
}

struct IndexLag {
  std::uint64_t objects = 0;
  std::uint64_t outside = 0;
  bool names_lost_pack = false;
};

// An object that is in two packs counts twice here, and once in the index: so this compares packs, not objects.
IndexLag MeasureLag(const std::vector<PackFile>& packs, const MultiPackIndex& index) {
  std::set<std::string> indexed(index.packs.begin(), index.packs.end());
  IndexLag lag;
  for (const PackFile& pack : packs) {
    lag.objects += pack.objects;
    lag.outside += indexed.erase(pack.name) > 0 ? 0 : pack.objects;
  }
  lag.names_lost_pack = !indexed.empty();
  return lag;
}

}  // namespace

bool IsIndexDue(const std::vector<PackFile>& packs, const MultiPackIndex& index,
                std::uint64_t objects_min) {
  const IndexLag lag = MeasureLag(packs, index);
  return lag.names_lost_pack ||
         (lag.objects >= objects_min && lag.outside > UnindexedMax(lag.objects));
}

// A clone spends about twice as much on an object outside the index as the renewal spends on any object.
bool DoesIndexPay(const std::vector<PackFile>& packs, const MultiPackIndex& index,
                  std::uint64_t objects_min, std::uint64_t clones) {
  constexpr std::uint64_t kLagFactorMax = 4;  // Bounds what the first clone must walk.
  const IndexLag lag = MeasureLag(packs, index);
  return IsIndexDue(packs, index, objects_min) &&
         (lag.names_lost_pack || lag.outside > kLagFactorMax * UnindexedMax(lag.objects) ||
          2 * clones * lag.outside >= lag.objects);
}

// A repack saves look-ups, and bytes: a pack may consist of whole versions, and of the bases that completed it.
bool IsRepackDue(const std::vector<PackFile>& chosen, const std::vector<PackFile>& all) {
  constexpr std::size_t kEnoughPacks = 8;
  constexpr std::uint64_t kStoreShare = 16;
  std::uint64_t largest = 0;
  for (const PackFile& pack : chosen) {
    largest = std::max(largest, pack.bytes);
  }
  return chosen.size() >= kEnoughPacks ||
         (chosen.size() > 1 && CountBytes(chosen) - largest >= CountBytes(all) / kStoreShare);
}

std::vector<PackFile> WithoutShared(std::vector<PackFile> packs) {
  // An origin that is forked after each push shares all its packs, and must not collect them without end.
  constexpr std::ptrdiff_t kSharedPacksMax = 24;
  // No index may name a pack from small pushes, so those are always repacked.
  const auto shared = std::stable_partition(packs.begin(), packs.end(), [](const PackFile& pack) {
    return !pack.is_shared || pack.bytes < kSharedBytesMin || IsFromSmallPushes(pack);
  });
  std::ranges::stable_sort(shared, packs.end(), {}, &PackFile::bytes);
  packs.erase(packs.end() - std::min(packs.end() - shared, kSharedPacksMax), packs.end());
  return packs;
}

std::optional<PackFile> FindWorthLinking(const std::vector<PackFile>& all) {
  constexpr std::uint64_t kStoreShare = 16;
  const auto own_bytes = [](const PackFile& pack) {
    return pack.is_shared || IsFromSmallPushes(pack) ? 0 : pack.bytes;
  };
  const auto largest = std::ranges::max_element(all, {}, own_bytes);
  if (largest == all.end() ||
      own_bytes(*largest) < std::max(kSharedBytesMin, CountBytes(all) / kStoreShare)) {
    return std::nullopt;
  }
  return *largest;
}

std::vector<PackFile> ChooseRepack(std::vector<PackFile> packs) {
  packs = WithoutShared(std::move(packs));
  std::ranges::sort(packs, [](const PackFile& a, const PackFile& b) {
    return std::pair(!IsFromSmallPushes(a), WeightOf(a)) <
           std::pair(!IsFromSmallPushes(b), WeightOf(b));
  });
  // The first `count` packs are merged: those from small pushes, and those that break the series.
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

std::vector<PackFile> ChooseRepackBeside(std::vector<PackFile> packs, const MultiPackIndex& index) {
  constexpr std::uint64_t kLargeIndexObjects = 10'000;
  constexpr std::size_t kSparedPacksMax = 32;
  if (index.objects >= kLargeIndexObjects && index.packs.size() <= kSparedPacksMax) {
    std::erase_if(packs, [&index](const PackFile& pack) {
      return std::ranges::count(index.packs, pack.name) > 0;
    });
  }
  return ChooseRepack(std::move(packs));
}

std::vector<PackFile> ChooseSharedToIndex(const std::vector<PackFile>& packs) {
  std::vector<PackFile> shared;
  MultiPackIndex index;
  for (const PackFile& pack : packs) {
    if (pack.is_shared && pack.bytes >= kSharedBytesMin) {
      shared.push_back(pack);
      index.packs.push_back(pack.name);
    }
  }
  return IsIndexDue(packs, index, /*objects_min=*/0) ? std::vector<PackFile>() : shared;
}

}  // namespace quorate::objects::internal
