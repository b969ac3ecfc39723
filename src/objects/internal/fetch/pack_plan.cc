#include "objects/internal/fetch/pack_plan.h"

#include <algorithm>
#include <utility>

#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint8_t kSentDepthMax = 50;     // As in Git.
constexpr std::size_t kStoredDepthMax = 4095;  // Git writes no longer chains.
constexpr std::uint64_t kWorthADeltaBytes = 128;
constexpr std::uint64_t kCheapObjectBytes = 128 << 10;
constexpr std::uint64_t kHugeObjectBytes = 16 << 20;
constexpr std::uint64_t kNewDeltaBytesMax = 512 << 20;  // Git's core.bigFileThreshold.

class PackPlanner {
 public:
  PackPlanner(const FetchItems& items, const git::FetchArguments& arguments,
              BoundedObjects& objects)
      : items_(items), arguments_(arguments), objects_(objects) {}

  Result<PackPlan> Run();

 private:
  using Step = PackPlan::Step;
  using Way = PackPlan::Way;
  // Values of depths_. The smaller ones belong to placed items.
  static constexpr std::uint8_t kWaiting = 255;
  static constexpr std::uint8_t kOpen = 254;

  bool ExtendRun(Item item);
  Status PlaceWithBases(Item item, bool in_order);
  Result<Item> FindStoredBase(Item item);
  Result<Step> ChooseStep(Item item, Item stored_base);
  Result<Step> ChooseForWhole(Item item);
  std::optional<Item> FindVersion(Item item) const;
  Result<std::optional<Item>> FindRelative(Item item, Item stored_base);
  Status CountUnpacking(Item item);
  Status CountUnpacked(std::uint64_t bytes);

  bool IsPlaced(Item item) const { return item < depths_.size() && depths_[item] < kOpen; }
  bool ClientHas(Item item) const;
  bool TakesNewDelta(Item base) const {
    return IsPlaced(base) ? depths_[base] < kSentDepthMax : ClientHas(base);
  }
  void SetDepth(Item item, Item base) {
    depths_[item] = static_cast<std::uint8_t>(
        IsPlaced(base) ? std::min<int>(depths_[base] + 1, kSentDepthMax) : 0);
  }

  const FetchItems& items_;
  const git::FetchArguments& arguments_;
  BoundedObjects& objects_;
  PackPlan plan_;
  std::vector<std::uint8_t>
      depths_;  // Of each item: the length of its chain in the answer, at most.
  std::vector<std::pair<Item, Item>> open_;  // Items with their stored bases.
  // For a stored base that the client lacks: the last item that was stored on top of it.
  absl::flat_hash_map<Item, Item> heirs_;
  std::uint64_t moved_bases_ = 0;  // Deltas in runs whose base precedes the run.
};

Result<PackPlan> PackPlanner::Run() {
  QUORATE_TRY(objects_.CountMemory(items_.size() * std::uint64_t{3} / 2));
  QUORATE_TRY(CountUnpacked(kCheapObjectBytes));
  depths_.assign(items_.size(), kWaiting);
  plan_.stored.resize(items_.size() - items_.indexed());
  git::BitSet first = items_.sent;
  for (const Item item : items_.versions) {
    first.Remove(item);
  }
  for (Item item = first.Next(0); item != git::BitSet::kEnd; item = first.Next(item + 1)) {
    if (!ExtendRun(item)) {
      QUORATE_TRY(PlaceWithBases(item, /*in_order=*/items_.IsIndexed(item)));
    }
  }
  for (const Item item : items_.versions) {
    QUORATE_TRY(PlaceWithBases(item, /*in_order=*/false));
  }
  QUORATE_TRY(objects_.CountMemory(moved_bases_ *
                                   sizeof(Step)));  // The stream may note an offset for each.
  return std::move(plan_);
}

bool PackPlanner::ExtendRun(Item item) {
  if (plan_.steps.empty() || !items_.IsIndexed(item) || depths_[item] != kWaiting) {
    return false;
  }
  Step& run = plan_.steps.back();
  const Item base = items_.index()->BaseOf(item);
  if (!run.in_order || run.way != Way::kCopy || run.item + run.count != item ||
      (base != BitmapIndex::kWhole && !IsPlaced(base))) {
    return false;
  }
  SetDepth(item, base);
  moved_bases_ += base < run.item ? 1 : 0;
  ++run.count;
  return true;
}

// The base of a stored delta goes first. Two packs may have deltas on each other, so an open item is not a base.
Status PackPlanner::PlaceWithBases(Item item, bool in_order) {
  constexpr std::uint64_t kStepBytes = 48;  // With the offset that the stream notes.
  for (Item next = item; items_.sent.Has(next) && depths_[next] == kWaiting;
       next = open_.back().second) {
    depths_[next] = kOpen;
    open_.emplace_back(next, QUORATE_TRY(FindStoredBase(next)));
  }
  for (; !open_.empty(); open_.pop_back()) {
    Step step = QUORATE_TRY(ChooseStep(open_.back().first, open_.back().second));
    step.in_order = in_order && step.item == item;
    SetDepth(step.item, step.base);
    plan_.steps.push_back(step);
    QUORATE_TRY(objects_.CountMemory(kStepBytes));
  }
  return Ok();
}

// Like BitmapIndex::BaseOf().
Result<Item> PackPlanner::FindStoredBase(Item item) {
  if (items_.IsIndexed(item)) {
    return items_.index()->BaseOf(item);
  }
  std::optional<PackedForm>& form = plan_.stored[item - items_.indexed()];
  form = QUORATE_TRY(objects_.source().FindForm(items_.IdOf(item)));
  if (form && form->base) {
    return items_.Find(*form->base).value_or(BitmapIndex::kUnusable);
  }
  return form ? BitmapIndex::kWhole : BitmapIndex::kUnusable;
}

// A partial clone may lack any object of a type that it filters.
bool PackPlanner::ClientHas(Item item) const {
  if (!arguments_.thin || !items_.seen.Has(item) || items_.sent.Has(item)) {
    return false;
  }
  const git::ObjectType type = items_.TypeOf(item);
  return (type != git::ObjectType::kBlob || arguments_.filter == git::FetchFilter::kNone) &&
         (type != git::ObjectType::kTree || arguments_.filter != git::FetchFilter::kTreesAndBlobs);
}

Result<PackPlan::Step> PackPlanner::ChooseStep(Item item, Item stored_base) {
  if (stored_base == BitmapIndex::kWhole) {
    return ChooseForWhole(item);
  }
  // The chains of indexed packs are as long as Git chose. Those of many small pushes have no bound.
  if (TakesNewDelta(stored_base) || (items_.IsIndexed(item) && IsPlaced(stored_base))) {
    return Step{.item = item, .base = stored_base};
  }
  QUORATE_TRY(CountUnpacking(item));
  const std::optional<Item> relative = QUORATE_TRY(FindRelative(item, stored_base));
  if (const std::optional<Item> version = FindVersion(item)) {
    return Step{.item = item, .base = *version, .way = Way::kOnVersion};
  }
  return Step{.item = item,
              .base = relative.value_or(BitmapIndex::kWhole),
              .way = relative ? Way::kOnRelative : Way::kWhole};
}

Result<PackPlan::Step> PackPlanner::ChooseForWhole(Item item) {
  if (const std::optional<Item> version = FindVersion(item)) {
    const std::uint64_t size = items_.IsIndexed(item)
                                   ? QUORATE_TRY(items_.index()->ParseEntry(item)).size
                                   : plan_.stored[item - items_.indexed()]->size;
    // Each clone would hold the memory for a huge delta until its end.
    if (size >= kWorthADeltaBytes &&
        size <= (ClientHas(*version) ? kNewDeltaBytesMax : kHugeObjectBytes)) {
      QUORATE_TRY(CountUnpacked(size));
      return Step{.item = item, .base = *version, .way = Way::kOnVersion};
    }
  }
  return Step{.item = item, .base = BitmapIndex::kWhole};
}

std::optional<Item> PackPlanner::FindVersion(Item item) const {
  if (const auto found = items_.lineages.find(item); found != items_.lineages.end()) {
    for (const Item version : {found->second.former, found->second.first}) {
      if (TakesNewDelta(version)) {
        return version;
      }
    }
  }
  return std::nullopt;
}

// Follows the stored chain to the nearest object that the client will have, or that has such an heir.
Result<std::optional<Item>> PackPlanner::FindRelative(Item item, Item stored_base) {
  constexpr std::size_t kHeirsMax = 100'000;
  constexpr std::uint64_t kSlotBytes = 9;
  if (heirs_.size() > kHeirsMax) {
    heirs_.erase(heirs_.begin(), heirs_.end());  // Relatives are mostly stored close together.
  }
  const std::size_t slots = heirs_.capacity();
  std::optional<Item> relative;
  Item at = stored_base;
  for (int links = 0; !relative && links < kSentDepthMax && items_.IsIndexed(at); ++links) {
    const Item candidate =
        TakesNewDelta(at) ? at : std::exchange(heirs_.try_emplace(at, item).first->second, item);
    relative = TakesNewDelta(candidate) ? std::optional(candidate) : std::nullopt;
    at = items_.index()->BaseOf(at);
  }
  QUORATE_TRY(objects_.CountMemory((heirs_.capacity() - slots) * kSlotBytes));
  return relative;
}

Status PackPlanner::CountUnpacking(Item item) {
  constexpr std::uint64_t kBaseFactorMax = 1024;
  BitmapIndex::Notes unindexed;
  auto& is_cheap = (items_.IsIndexed(item) ? items_.index()->NotesOf(item) : unindexed).is_cheap;
  if (is_cheap) {
    return Ok();
  }
  const git::ObjectId id = items_.IdOf(item);
  if (const auto compressed = objects_.source().cache().forms.Find({id, id})) {
    is_cheap = compressed->size <= kCheapObjectBytes;
    return CountUnpacked(compressed->size);
  }
  const ObjectHead head = QUORATE_TRY(objects_.ReadHead(id));
  // Git makes no such deltas. Each would cost far more than its size.
  if (head.deltas > kStoredDepthMax ||
      (head.base_size > kHugeObjectBytes && head.base_size / kBaseFactorMax > head.size)) {
    return Error(Code::kInvalidArgument, "object " + id.ToHex() + " is too expensive to compress");
  }
  is_cheap = std::max(head.size, head.base_size) <= kCheapObjectBytes;
  return CountUnpacked(std::max(head.size, head.base_size));
}

// The stream has one object at a time, with its base, the index of the base, and the result.
Status PackPlanner::CountUnpacked(std::uint64_t bytes) {
  const std::uint64_t more = bytes - std::min(bytes, plan_.unpacked_bytes_max);
  plan_.unpacked_bytes_max += more;
  return objects_.CountMemory(4 * more);
}

}  // namespace

Result<PackPlan> PlanPack(const FetchItems& items, const git::FetchArguments& arguments,
                          BoundedObjects& objects) {
  return PackPlanner(items, arguments, objects).Run();
}

}  // namespace quorate::objects::internal
