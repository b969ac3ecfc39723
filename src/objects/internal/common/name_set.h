// NameSet is a compact set of object ids ("names"), which it keeps raw, sorted and concatenated. Each id takes only its
// raw size, which is 20 bytes for SHA-1.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "git/object/object_id.h"

namespace quorate::objects::internal {

class NameSet {
 public:
  explicit NameSet(git::ObjectFormat format, std::string names = {})
      : size_(git::RawSize(format)), names_(std::move(names)) {}

  static constexpr std::size_t kNone = ~std::size_t{0};
  // Returns the position of `name`, counted from 0, or kNone if the set lacks it.
  std::size_t Find(std::string_view name) const {
    std::size_t low = 0;
    std::size_t high = count();
    while (low < high) {
      const std::size_t middle = low + (high - low) / 2;
      const int order = At(middle).compare(name);
      if (order == 0) {
        return middle;
      }
      (order < 0 ? low : high) = order < 0 ? middle + 1 : middle;
    }
    return kNone;
  }
  bool Contains(std::string_view name) const { return Find(name) != kNone; }
  bool Contains(const git::ObjectId& id) const { return Contains(id.raw()); }

  std::string_view At(std::size_t number) const {
    return std::string_view(names_).substr(number * size_, size_);
  }
  std::size_t count() const { return names_.size() / size_; }
  bool empty() const { return names_.empty(); }
  const std::string& names() const { return names_; }

 private:
  std::size_t size_;
  std::string names_;
};

}  // namespace quorate::objects::internal
