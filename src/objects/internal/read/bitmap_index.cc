#include "objects/internal/read/bitmap_index.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "git/pack/pack_index.h"

namespace quorate::objects::internal {

BitmapIndex::BitmapIndex(git::ObjectFormat format, git::MultiPackFile file, git::BitmapFile bitmaps)
    : format_(format),
      file_(std::move(file)),
      bitmaps_(std::move(bitmaps)),
      ranks_(count(), kUnread),
      entries_(count()) {
}

std::unique_ptr<BitmapIndex> BitmapIndex::Build(git::ObjectFormat format, git::MultiPackFile file,
                                                std::string_view bitmaps,
                                                const std::vector<PackBytes>& packs) {
  static std::atomic<std::uint64_t> built = 0;
  std::optional<git::BitmapFile> parsed =
      git::BitmapFile::Parse(bitmaps, file.checksum(), file.names().count());
  if (!parsed) {
    return nullptr;
  }
  std::unique_ptr<BitmapIndex> index(new BitmapIndex(format, std::move(file), *std::move(parsed)));
  index->serial_ = ++built;
  index->memory_bytes_ = index->count() * (sizeof(Entry) + sizeof(Rank) + 1) + bitmaps.size();
  bool fits = index->ReadOrder();
  for (std::uint32_t number = 0; fits && number < packs.size(); ++number) {
    fits = index->AddPack(number, packs[number]);
  }
  std::ranges::sort(index->packs_, {}, &Pack::first);
  const auto is_placed = [](const Entry& entry) { return entry.size > 0; };
  return fits && std::ranges::all_of(index->entries_, is_placed) ? std::move(index) : nullptr;
}

bool BitmapIndex::ReadOrder() {
  for (Rank rank = 0; rank < count(); ++rank) {
    const std::uint32_t position = file_.PositionOf(rank);
    if (position >= count() || std::exchange(ranks_[position], rank) != kUnread) {
      return false;
    }
  }
  return true;
}

bool BitmapIndex::AddPack(std::uint32_t number, const PackBytes& bytes) {
  const std::optional<git::PackIndex> own = git::PackIndex::Parse(format_, bytes.index);
  if (!own || !bytes.data.ends_with(own->pack_checksum())) {
    return false;
  }
  Pack pack{.body = bytes.data.substr(0, bytes.data.size() - git::RawSize(format_)),
            .first = count()};
  std::uint32_t supplied = 0;
  for (std::uint32_t at = 0, position = 0; at < own->names().count(); ++at, ++position) {
    // Both lists are sorted, and most objects are in one pack.
    if (const git::ObjectId id = own->names().At(at);
        position >= count() || file_.names().At(position) != id) {
      position = file_.names().Find(id).value_or(count());
    }
    const std::uint64_t offset = own->OffsetAt(at);
    if (position == count() || offset >= pack.body.size()) {
      return false;
    }
    const Rank rank = ranks_[position];
    if (file_.PackAt(position) != number || file_.OffsetAt(position) != offset ||
        entries_[rank].begin != nullptr) {
      pack.duplicates.emplace(offset, rank);
      continue;
    }
    entries_[rank].begin = &pack.body[offset];
    entries_[rank].crc = own->CrcAt(at);
    pack.first = std::min(pack.first, rank);
    pack.end = std::max(pack.end, rank + 1);
    ++supplied;
  }
  return supplied == 0 ||
         (supplied == pack.end - pack.first && SetSizes(packs_.emplace_back(std::move(pack))));
}

// An entry ends where the next one begins, which may be a duplicate.
bool BitmapIndex::SetSizes(const Pack& pack) {
  for (Rank rank = pack.first; rank < pack.end; ++rank) {
    const char* const end =
        rank + 1 < pack.end ? entries_[rank + 1].begin : pack.body.data() + pack.body.size();
    const std::ptrdiff_t size = end - entries_[rank].begin;
    if (size <= 0 || size > std::numeric_limits<std::uint32_t>::max()) {
      return false;
    }
    entries_[rank].size = static_cast<std::uint32_t>(size);
  }
  for (const auto& duplicate : pack.duplicates) {
    if (const Rank next = RankFrom(pack, duplicate.first); next > pack.first) {
      Entry& before = entries_[next - 1];
      before.size = std::min(
          before.size, static_cast<std::uint32_t>(&pack.body[duplicate.first] - before.begin));
    }
  }
  return true;
}

const BitmapIndex::Pack& BitmapIndex::PackOf(Rank rank) const {
  return *std::ranges::upper_bound(packs_, rank, {}, &Pack::end);
}

// The first entry of `pack` that does not begin before `offset`.
BitmapIndex::Rank BitmapIndex::RankFrom(const Pack& pack, std::uint64_t offset) const {
  const auto found =
      std::ranges::lower_bound(entries_.begin() + pack.first, entries_.begin() + pack.end,
                               &pack.body[offset], {}, &Entry::begin);
  return static_cast<Rank>(found - entries_.begin());
}

std::optional<BitmapIndex::Rank> BitmapIndex::Find(const git::ObjectId& id) const {
  const std::optional<std::uint32_t> position = file_.names().Find(id);
  return position ? std::optional(ranks_[*position]) : std::nullopt;
}

// The file may have been damaged since ReadOrder().
git::ObjectId BitmapIndex::IdOf(Rank rank) const {
  const std::uint32_t position = file_.PositionOf(rank);
  return position < count() && ranks_[position] == rank ? file_.names().At(position)
                                                        : git::ObjectId::Zero(format_);
}

git::ObjectType BitmapIndex::TypeOf(Rank rank) const {
  using enum git::ObjectType;
  for (const git::ObjectType type : {kBlob, kTree, kCommit}) {
    if (OfType(type).Has(rank)) {
      return type;
    }
  }
  return kTag;
}

std::optional<git::BitSet> BitmapIndex::FindReachable(Rank rank) const {
  return bitmaps_.FindReachable(file_.PositionOf(rank));
}

Result<git::PackEntry> BitmapIndex::ParseEntry(Rank rank) const {
  const std::string_view body = PackOf(rank).body;
  const auto offset = static_cast<std::size_t>(entries_[rank].begin - body.data());
  git::PackEntry entry = QUORATE_TRY(
      git::ParsePackEntry(format_, body.substr(0, offset + entries_[rank].size), offset));
  entry.stream_at -= offset;
  return entry;
}

BitmapIndex::Rank BitmapIndex::ReadBase(Rank rank) const {
  const Result<git::PackEntry> entry = ParseEntry(rank);
  Rank base = entry && entry->type ? kWhole : kUnusable;
  if (entry && entry->base_id) {
    base = Find(*entry->base_id).value_or(kUnusable);
  } else if (entry && entry->base_at) {
    const Pack& pack = PackOf(rank);
    if (const Rank found = RankFrom(pack, *entry->base_at);
        entries_[found].begin == &pack.body[*entry->base_at]) {
      base = found;
      entries_[rank].has_distance.store(true, std::memory_order_relaxed);
    } else if (pack.duplicates.contains(*entry->base_at)) {
      base = pack.duplicates.at(*entry->base_at);
    }
  }
  entries_[rank].base.store(base, std::memory_order_release);
  return base;
}

}  // namespace quorate::objects::internal
