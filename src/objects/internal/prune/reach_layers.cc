#include "objects/internal/prune/reach_layers.h"

#include <algorithm>
#include <utility>

namespace quorate::objects::internal {

Status ReachLayers::Update(const std::set<git::ObjectId>& tips, const ForkStart& start,
                           const Walk& walk) {
  constexpr std::size_t kLayersMax = 32;  // A look-up searches each.
  const auto still_kept = [&tips](Ids ids) {
    std::erase_if(ids, [&tips](const git::ObjectId& id) { return !tips.contains(id); });
    return ids;
  };
  while (layers_.size() > kLayersMax) {
    MergeSmallestLayers();
  }
  std::size_t reached = layers_.size();
  // Each repeat keeps fewer of the old layers. The new ones are always reached.
  do {
    layers_.resize(reached);
    QUORATE_TRY(AddLayer(still_kept({start.default_branch}), walk));
    QUORATE_TRY(AddLayer(still_kept(start.tips), walk));
    of_start_ = layers_.size();
    QUORATE_TRY(AddLayer({tips.begin(), tips.end()}, walk));
    reached = CountReached(tips);
  } while (reached < layers_.size());
  return Ok();
}

Status ReachLayers::AddLayer(Ids tips, const Walk& walk) {
  std::erase_if(tips, [this](const git::ObjectId& id) { return Contains(id.raw()); });
  if (tips.empty()) {
    return Ok();
  }
  std::set<git::ObjectId> lower_tips;
  for (const auto& layer : layers_) {
    lower_tips.insert(layer->tips.begin(), layer->tips.end());
  }
  std::set<git::ObjectId> linked;
  const IsKnown is_known = [&](const git::ObjectId& id) {
    if (lower_tips.contains(id)) {
      linked.insert(id);
    }
    return Contains(id.raw());
  };
  NameSet names = QUORATE_TRY(walk(tips, layers_.empty() ? nullptr : is_known));
  layers_.push_back(std::make_shared<const Layer>(
      Layer{.names = std::move(names), .tips = std::move(tips), .linked_tips = std::move(linked)}));
  return Ok();
}

// Merges two neighbours above the bottom layer.
void ReachLayers::MergeSmallestLayers() {
  const auto size_at = [](auto at) { return at[0]->names.count() + at[1]->names.count(); };
  auto smallest = layers_.begin() + 1;
  for (auto at = smallest; at + 1 != layers_.end(); ++at) {
    smallest = size_at(at) < size_at(smallest) ? at : smallest;
  }
  const Layer& lower = *smallest[0];
  Layer merged = *smallest[1];
  const git::ObjectFormat format = merged.tips.front().format();
  Ids ids;
  for (const NameSet* const names : {&lower.names, &std::as_const(merged).names}) {
    for (std::size_t i = 0; i < names->count(); ++i) {
      ids.push_back(git::ObjectId::FromRaw(format, names->At(i)).value());
    }
  }
  merged.names = SortedNamesOf(format, std::move(ids));
  for (const git::ObjectId& tip : lower.tips) {
    if (merged.linked_tips.erase(tip) == 0) {
      merged.tips.push_back(tip);
    }
  }
  merged.linked_tips.insert(lower.linked_tips.begin(), lower.linked_tips.end());
  *layers_.erase(smallest) = std::make_shared<const Layer>(std::move(merged));
}

// Counts up to the lowest layer with a tip that is neither among `tips` nor linked from a higher layer. If there is none,
// `tips` reach the top layer, and so each below it.
std::size_t ReachLayers::CountReached(std::set<git::ObjectId> tips) const {
  for (const auto& layer : layers_) {
    tips.insert(layer->linked_tips.begin(), layer->linked_tips.end());
  }
  const auto is_reached = [&tips](const auto& layer) {
    return std::ranges::all_of(layer->tips,
                               [&tips](const git::ObjectId& id) { return tips.contains(id); });
  };
  return static_cast<std::size_t>(std::ranges::find_if_not(layers_, is_reached) - layers_.begin());
}

void ReachLayers::KeepOnlyStart() {
  layers_.resize(of_start_);
}

bool ReachLayers::Contains(std::string_view raw_name) const {
  return std::ranges::any_of(
      layers_, [raw_name](const auto& layer) { return layer->names.Contains(raw_name); });
}

std::shared_ptr<const NameSet> ReachLayers::bottom() const {
  return layers_.empty() ? nullptr
                         : std::shared_ptr<const NameSet>(layers_.front(), &layers_.front()->names);
}

std::size_t ReachLayers::bytes() const {
  constexpr std::size_t kBytesPerTip = 80;
  std::size_t bytes = 0;
  for (const auto& layer : layers_) {
    bytes += layer->names.names().capacity() +
             kBytesPerTip * (layer->tips.size() + layer->linked_tips.size());
  }
  return bytes;
}

NameSet SortedNamesOf(git::ObjectFormat format, std::vector<git::ObjectId> ids) {
  std::ranges::sort(ids, {}, &git::ObjectId::raw);
  std::string names;
  names.reserve(ids.size() * git::RawSize(format));
  for (const git::ObjectId& id : ids) {
    names += id.raw();
  }
  return NameSet(format, std::move(names));
}

}  // namespace quorate::objects::internal
