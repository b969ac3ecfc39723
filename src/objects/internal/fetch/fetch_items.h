// FetchItems lists the objects that the client of a fetch gets, and some that it already has.
//
// Each object has a number, its Item. The number of an object in the BitmapIndex is its rank, so such an object costs
// only a few bits. The other objects are numbered after those, in the order in which the fetch has met them.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "git/pack/bit_set.h"
#include "objects/internal/read/bitmap_index.h"

namespace quorate::objects::internal {

using Item = std::uint32_t;

class FetchItems {
 public:
  // Lineage names earlier versions at the path of an item, which are the best bases for a delta.
  struct Lineage {
    Item former;
    Item first;
  };

  // `index` may be null.
  explicit FetchItems(std::shared_ptr<const BitmapIndex> index)
      : index_(std::move(index)), indexed_(index_ == nullptr ? 0 : index_->count()) {}

  // Returns an empty list that gives indexed objects the same numbers as this one.
  FetchItems WithSameIndex() const { return FetchItems(index_); }

  const BitmapIndex* index() const { return index_.get(); }
  std::uint32_t indexed() const { return indexed_; }
  std::uint32_t size() const { return indexed_ + static_cast<std::uint32_t>(others_.size()); }
  bool IsIndexed(Item item) const { return item < indexed_; }

  std::optional<Item> Find(const git::ObjectId& id) const {
    if (const auto found = by_id_.find(id); found != by_id_.end()) {
      return found->second;
    }
    return index_ == nullptr ? std::nullopt : index_->Find(id);
  }
  Item FindOrAdd(const git::ObjectId& id, git::ObjectType type) {
    const Item item = Find(id).value_or(size());
    if (item == size()) {
      by_id_.emplace(id, item);
      others_.emplace_back(id, type);
    }
    return item;
  }
  git::ObjectId IdOf(Item item) const {
    return IsIndexed(item) ? index_->IdOf(item) : others_[item - indexed_].first;
  }
  git::ObjectType TypeOf(Item item) const {
    return IsIndexed(item) ? index_->TypeOf(item) : others_[item - indexed_].second;
  }

  git::BitSet sent;
  // `seen` has the sent items, and also those that the client has or that its filter leaves out.
  git::BitSet seen;
  std::vector<Item> versions;  // The items that have a lineage, each after its former version.
  absl::flat_hash_map<Item, Lineage> lineages;

 private:
  std::shared_ptr<const BitmapIndex> index_;
  std::uint32_t indexed_;
  std::vector<std::pair<git::ObjectId, git::ObjectType>> others_;
  absl::flat_hash_map<git::ObjectId, Item> by_id_;
};

}  // namespace quorate::objects::internal
