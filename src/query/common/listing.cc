#include "query/common/listing.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace quorate::query {

std::optional<std::uint64_t> ListWriter::End() const {
  if (read_ahead_ == ReadAhead::kAll || (page_.start.name && window_.size() == 0)) {
    return std::nullopt;
  }
  const std::uint64_t first = page_.start.name ? offset_ - window_.size() : page_.start.offset;
  if (first == 0) {
    return page_.count;
  }
  return read_ahead_ == ReadAhead::kDoubling ? std::optional(2 * (first + page_.count))
                                             : std::nullopt;
}

Status ListWriter::Add(const ListItem& item) {
  const ListStart& start = page_.start;
  if (window_.size() > 0 && (window_.bytes() >= ListWindow::kBytesMax || offset_ == End())) {
    return Enough();
  }
  if (window_.size() > 0 || (start.name ? item.name == *start.name : offset_ == start.offset)) {
    constexpr std::size_t kIndexBytes = 12;
    // A growing buffer is copied.
    QUORATE_TRY(charge_.Add(repo_, 2 * (item.name.size() + item.value.size() + kIndexBytes)));
    window_.Add(item);
  }
  offset_ += 1;
  return Ok();
}

ListingCache::Window ListWriter::Finish(bool ends_list) {
  QUORATE_CHECK(ends_list || window_.size() > 0);
  window_.Seal(offset_ - window_.size(), ends_list);
  return std::make_shared<const ListWindow>(std::move(window_));
}

Status ReadListing(Repo& repo, const Listing& listing, ListPageRange page,
                   const Visit<ListItem>& visit) {
  const Sha256Digest key =
      ListKey({repo.host().ObjectsKey(), std::string(ListKey(listing.key).view())});
  ListingCache& cache = repo.caches().listings;
  for (;;) {
    std::optional<ListWriter> writer;
    ListingCache::Window window = cache.Find(key, page.start);
    if (window == nullptr) {
      const Status produced = listing.produce(writer.emplace(repo, page, listing.read_ahead));
      QUORATE_TRY(UntilEnough(produced));
      window = writer->Finish(/*ends_list=*/static_cast<bool>(produced));
      if (window->Find(page.start) && cache.Insert(key, window)) {
        writer.reset();
      }
    }
    for (std::size_t i = window->Find(page.start).value_or(window->size()); i < window->size();
         ++i) {
      QUORATE_TRY(repo.Step());
      QUORATE_TRY(visit((*window)[i]));
    }
    if (window->ends_list()) {
      return Ok();
    }
    page.start = {.offset = window->end_offset()};
  }
}

Result<std::string> Memoize(Repo& repo, std::vector<std::string> key,
                            const std::function<Result<std::string>()>& compute) {
  const auto produce = [&compute](ListWriter& writer) -> Status {
    const std::string computed = QUORATE_TRY(compute());
    return writer.Add({.value = computed});
  };
  std::string value;
  QUORATE_TRY(ReadListing(repo, {std::move(key), ReadAhead::kAll, produce}, {},
                          [&value](const ListItem& item) {
                            value = item.value;
                            return Ok();
                          }));
  return value;
}

ObjectId TakeListedId(const Repo& repo, std::string_view& value) {
  const std::size_t size = git::RawSize(repo.format());
  const std::optional<ObjectId> id = ObjectId::FromRaw(repo.format(), value.substr(0, size));
  QUORATE_CHECK(id.has_value());
  value.remove_prefix(size);
  return *id;
}

std::uint32_t TakeListedNumber(std::string_view& value) {
  const std::uint32_t number = ReadBigEndian32(value);
  value.remove_prefix(sizeof(number));
  return number;
}

std::string ListedModeAndId(std::uint32_t mode, const ObjectId& id) {
  std::string value;
  AppendBigEndian32(value, mode);
  value += id.raw();
  return value;
}

}  // namespace quorate::query
