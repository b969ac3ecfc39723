// ListingCache keeps parts of long lists, so that a page need not repeat the work of the pages before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/mutex.h"

namespace quorate::query {

// An item of a list. The list chooses the encoding of the value.
struct ListItem {
  std::string_view name{};
  std::string_view value{};
};

// The first item of a page: the one with this name, or else the one at this offset.
struct ListStart {
  std::uint64_t offset = 0;
  std::optional<std::string_view> name{};
};

// Consecutive items of a list. Immutable after Seal().
class ListWindow {
 public:
  static constexpr std::size_t kBytesMax = 11 << 20;

  void Add(const ListItem& item);
  // `first` is the offset of the first item in the list.
  void Seal(std::uint64_t first, bool ends_list);

  std::size_t size() const { return bounds_.size() / 2; }
  ListItem operator[](std::size_t index) const;
  std::size_t bytes() const { return text_.size() + 3 * sizeof(std::uint32_t) * size(); }
  std::uint64_t end_offset() const { return first_ + size(); }
  bool ends_list() const { return ends_list_; }
  // Returns the index of the item, or size() for an offset beyond the list. Nothing: it is not in this window.
  std::optional<std::size_t> Find(const ListStart& start) const;

 private:
  std::string text_;
  std::vector<std::uint32_t> bounds_ = {0};  // Between all names and values in `text_`.
  std::vector<std::uint32_t> by_name_;
  std::uint64_t first_ = 0;
  bool ends_list_ = false;
};

// Identifies a list by everything that its items depend on.
Sha256Digest ListKey(const std::vector<std::string>& parts);

// Safe from any thread. Evicts the least recently used windows, but none that a request still reads. So the bound also
// covers the windows of slow clients.
class ListingCache {
 public:
  using Window = std::shared_ptr<const ListWindow>;

  explicit ListingCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns the newest window that has `start`, or null.
  Window Find(const Sha256Digest& key, const ListStart& start);
  // Returns false if the window does not fit.
  bool Insert(const Sha256Digest& key, Window window);

 private:
  using Slot = std::pair<Sha256Digest, std::uint64_t>;  // A newer window has a lower number.
  using Windows = std::list<std::pair<Slot, Window>>;

  const std::size_t bytes_max_;
  Mutex mutex_;
  Windows windows_ QUORATE_GUARDED_BY(mutex_);  // Least recently used first.
  std::map<Slot, Windows::iterator> slots_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t inserted_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::size_t bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::query
