// Reads a long list from any item on, through the node's ListingCache.
//
// A list is a function that produces its items from the first one. A request that misses the cache runs it, and keeps a
// window of items for the next pages. A cursor never refers to the cache, so every node can continue it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/growing_charge.h"
#include "query/common/listing_cache.h"
#include "query/common/repo.h"

namespace quorate::query {

// How many items a request produces beyond its page. ListWindow::kBytesMax bounds all choices.
enum class ReadAhead : std::uint8_t {
  kAll,
  // Most clients read only the first page, for which these two produce nothing more.
  kAllAfterFirstPage,
  kDoubling,  // As many as precede the end of the page.
};

struct ListPageRange {
  ListStart start{};
  std::uint64_t count = 1;  // How many items the visitor is expected to take. At least 1.
};

// Takes the items of a list in their order, and keeps those of one window.
class ListWriter {
 public:
  ListWriter(Repo& repo, const ListPageRange& page, ReadAhead read_ahead)
      : repo_(repo), page_(page), read_ahead_(read_ahead) {}

  // Refuses the first item after the window with Enough().
  Status Add(const ListItem& item);

  // For lists that can seek. Returns the offset of the item that Add() expects from now on.
  std::uint64_t Seek() { return offset_ = page_.start.name ? 0 : page_.start.offset; }
  // Add() refuses the item at this offset at the latest. Nothing: that is not known.
  std::optional<std::uint64_t> End() const;

  // The window stays charged while the writer exists.
  ListingCache::Window Finish(bool ends_list);

 private:
  Repo& repo_;
  const ListPageRange page_;
  const ReadAhead read_ahead_;
  std::uint64_t offset_ = 0;
  ListWindow window_;
  GrowingCharge charge_;
};

struct Listing {
  // The kind of the list, and all else that decides about its items apart from the objects of the repository.
  std::vector<std::string> key;
  ReadAhead read_ahead = ReadAhead::kAll;
  // Returns Ok() after the last item, and Enough() if more items follow.
  std::function<Status(ListWriter&)> produce;
};

// Visits the items from the start of the page on, until `visit` fails. Visits none if the list lacks that item.
// REQUIRES: the caller may read the objects that the key names. The cache checks no rights.
Status ReadListing(Repo& repo, const Listing& listing, ListPageRange page,
                   const Visit<ListItem>& visit);

// Caches one short value that each page needs. `key` is as in a Listing.
Result<std::string> Memoize(Repo& repo, std::vector<std::string> key,
                            const std::function<Result<std::string>()>& compute);

// For the values of items. The first two remove what they return from `value`.
ObjectId TakeListedId(const Repo& repo, std::string_view& value);
std::uint32_t TakeListedNumber(std::string_view& value);
std::string ListedModeAndId(std::uint32_t mode, const ObjectId& id);

}  // namespace quorate::query
