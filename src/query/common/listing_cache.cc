#include "query/common/listing_cache.h"

#include <algorithm>
#include <numeric>

#include "base/bytes.h"

namespace quorate::query {
namespace {

std::size_t CachedBytesOf(const ListWindow& window) {
  constexpr std::size_t kOverheadBytes = 512;
  return window.bytes() + kOverheadBytes;
}

}  // namespace

void ListWindow::Add(const ListItem& item) {
  for (const std::string_view part : {item.name, item.value}) {
    text_ += part;
    bounds_.push_back(static_cast<std::uint32_t>(text_.size()));
  }
}

void ListWindow::Seal(std::uint64_t first, bool ends_list) {
  first_ = first;
  ends_list_ = ends_list;
  text_.shrink_to_fit();
  bounds_.shrink_to_fit();
  by_name_.resize(size());
  std::iota(by_name_.begin(), by_name_.end(), 0);
  const auto name_of = [this](std::uint32_t index) { return (*this)[index].name; };
  if (!std::ranges::is_sorted(by_name_, {}, name_of)) {
    std::ranges::stable_sort(by_name_, {}, name_of);
  }
}

ListItem ListWindow::operator[](std::size_t index) const {
  const auto part = [this](std::size_t at) {
    return std::string_view(text_).substr(bounds_[at], bounds_[at + 1] - bounds_[at]);
  };
  return {.name = part(2 * index), .value = part(2 * index + 1)};
}

std::optional<std::size_t> ListWindow::Find(const ListStart& start) const {
  if (start.name) {
    const auto name_of = [this](std::uint32_t index) { return (*this)[index].name; };
    const auto found = std::ranges::lower_bound(by_name_, *start.name, {}, name_of);
    if (found != by_name_.end() && name_of(*found) == *start.name) {
      return *found;
    }
  } else if (start.offset >= first_ && (start.offset < end_offset() || ends_list_)) {
    return std::min(start.offset - first_, size());
  }
  return std::nullopt;
}

Sha256Digest ListKey(const std::vector<std::string>& parts) {
  std::string joined;
  for (const std::string& part : parts) {
    AppendBigEndian64(joined, part.size());
    joined += part;
  }
  return Sha256(joined);
}

ListingCache::Window ListingCache::Find(const Sha256Digest& key, const ListStart& start) {
  const MutexLock lock(mutex_);
  for (auto slot = slots_.lower_bound({key, 0}); slot != slots_.end() && slot->first.first == key;
       ++slot) {
    if (const Window& window = slot->second->second; window->Find(start)) {
      windows_.splice(windows_.end(), windows_, slot->second);
      return window;
    }
  }
  return nullptr;
}

bool ListingCache::Insert(const Sha256Digest& key, Window window) {
  const std::size_t bytes = CachedBytesOf(*window);
  if (bytes > bytes_max_) {
    return false;
  }
  const MutexLock lock(mutex_);
  for (auto old = windows_.begin(); bytes_ + bytes > bytes_max_;) {
    if (old == windows_.end()) {
      return false;
    }
    if (old->second.use_count() > 1) {
      ++old;
      continue;
    }
    bytes_ -= CachedBytesOf(*old->second);
    slots_.erase(old->first);
    old = windows_.erase(old);
  }
  const Slot slot(key, ~inserted_++);
  slots_.emplace(slot, windows_.emplace(windows_.end(), slot, std::move(window)));
  bytes_ += bytes;
  return true;
}

}  // namespace quorate::query
