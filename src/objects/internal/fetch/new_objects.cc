#include "objects/internal/fetch/new_objects.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "git/object/parsed_object.h"
#include "git/object/tree_iterator.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

// A commit may name thousands of parents, also the same one. Without a base the answer is only larger.
constexpr std::size_t kBaseTreesMax = 8;

}  // namespace

bool NewObjects::IsSent(const git::ObjectId& id) const {
  const std::optional<Item> item = items_.Find(id);
  return item && items_.sent.Has(*item);
}

Status NewObjects::See(Item item) {
  if (items_.seen.Has(item)) {
    return Ok();
  }
  items_.seen.Add(item);
  if (items_.TypeOf(item) == git::ObjectType::kCommit) {
    return Ok();  // The walk has counted it.
  }
  return items_.IsIndexed(item) ? objects_.CountIndexed(1) : objects_.CountObject();
}

Status NewObjects::Add(const git::ObjectId& id, git::ObjectType type) {
  const Item item = items_.FindOrAdd(id, type);
  items_.sent.Add(item);
  return See(item);
}

bool NewObjects::AddByBitmap(const git::ObjectId& commit, const std::vector<Item>& shallows) {
  const std::optional<Item> item = items_.Find(commit);
  if (item && items_.IsIndexed(*item) && !items_.seen.Has(*item)) {
    std::optional<git::BitSet> reached = items_.index()->FindReachable(*item);
    if (reached && std::ranges::none_of(shallows, [&](Item cut) { return reached->Has(cut); })) {
      has_bitmaps_ = true;
      reached->RemoveAll(items_.seen);
      items_.seen.AddAll(*reached);
      items_.sent.AddAll(*reached);
    }
  }
  return item && items_.seen.Has(*item);
}

void NewObjects::ForgetSent() {
  items_.sent = {};
  items_.versions.clear();
  items_.lineages.clear();
}

Status NewObjects::AddTree(const git::ObjectId& id, const std::vector<git::ObjectId>& bases) {
  if (filter_ == git::FetchFilter::kTreesAndBlobs) {
    return Ok();
  }
  std::vector<git::ObjectId> some;
  for (const git::ObjectId& base : bases) {
    if (some.size() < kBaseTreesMax && !std::ranges::contains(some, base)) {
      some.push_back(base);
    }
  }
  QUORATE_TRY(AddVersion(id, git::ObjectType::kTree, some));
  while (!open_.empty()) {
    const Step step = std::move(open_.back());
    open_.pop_back();
    const bool is_whole = step.bases.empty() && items_.IsIndexed(step.tree);
    if (!is_whole || !QUORATE_TRY(AddIndexedLevel(step.tree))) {
      QUORATE_TRY(AddLevel(step));
    }
  }
  return Ok();
}

// `former` is what the bases have at the path of the object. Each of these is sent already, or the client has it.
Status NewObjects::AddVersion(const git::ObjectId& id, git::ObjectType type,
                              const std::vector<git::ObjectId>& former) {
  constexpr std::uint64_t kLineageBytes = 40;
  if (std::ranges::contains(former, id)) {
    return Ok();
  }
  const Item item = items_.FindOrAdd(id, type);
  if (items_.seen.Has(item)) {
    return Ok();
  }
  std::optional<Item> similar;
  for (auto at = former.rbegin(); at != former.rend(); ++at) {
    similar = items_.FindOrAdd(*at, type);
    QUORATE_TRY(See(*similar));
  }
  if (similar && !(has_bitmaps_ && items_.IsIndexed(item))) {
    const auto older = items_.lineages.find(*similar);
    const Item first = older == items_.lineages.end() ? *similar : older->second.first;
    items_.lineages[item] = {.former = *similar, .first = first};
    items_.versions.push_back(item);
    QUORATE_TRY(objects_.CountMemory(kLineageBytes));
  }
  if (type == git::ObjectType::kTree) {
    open_.push_back({item, former});
  }
  items_.sent.Add(item);
  return See(item);
}

// The next shallow clone has nearly the same trees, and finds their entries in the cache. Returns false
// if the index lacks an entry.
Result<bool> NewObjects::AddIndexedLevel(Item tree) {
  const BitmapIndex& index = *items_.index();
  auto& cache = objects_.source().cache().children;
  std::shared_ptr<const std::vector<Item>> children =
      cache.Find({index.serial(), tree}).value_or(nullptr);
  if (children == nullptr) {
    const SharedObject read = QUORATE_TRY(objects_.Read(index.IdOf(tree), git::ObjectType::kTree));
    std::vector<Item> ranks;
    for (std::string_view rest = read.content; !rest.empty();) {
      if (const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(format_, rest));
          entry.type()) {
        const std::optional<Item> rank = index.Find(entry.id);
        if (!rank || index.TypeOf(*rank) != entry.type()) {
          return false;
        }
        ranks.push_back(*rank);
      }
    }
    children = std::make_shared<const std::vector<Item>>(ranks);
    cache.Insert({index.serial(), tree}, children,
                 2 * sizeof(std::vector<Item>) + ranks.size() * sizeof(Item));
  }
  for (const Item child : *children) {
    const bool is_tree = index.OfType(git::ObjectType::kTree).Has(child);
    if (!items_.seen.Has(child) && (is_tree || wants_blobs())) {
      QUORATE_TRY(See(child));
      items_.sent.Add(child);
      if (is_tree) {
        open_.push_back({child, {}});
      }
    }
  }
  return true;
}

Status NewObjects::AddLevel(const Step& step) {
  const SharedObject tree =
      QUORATE_TRY(objects_.Read(items_.IdOf(step.tree), git::ObjectType::kTree));
  std::vector<git::TreeCursor> bases;
  for (const git::ObjectId& base : step.bases) {
    SharedObject read = QUORATE_TRY(objects_.Read(base, git::ObjectType::kTree));
    bases.emplace_back(format_, read.content, std::move(read.owner));
  }
  std::vector<git::ObjectId> former;
  for (std::string_view rest = tree.content; !rest.empty();) {
    // Most entries are unchanged, and need not be parsed. The other bases catch up at the next change.
    const std::size_t name_end = rest.find('\0');
    const std::string_view bytes = rest.substr(0, name_end + 1 + git::RawSize(format_));
    bool is_same = false;
    for (git::TreeCursor& base : bases) {
      is_same = (name_end != std::string_view::npos && base.SkipSame(bytes)) || is_same;
    }
    if (is_same) {
      rest.remove_prefix(bytes.size());
      continue;
    }
    const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(format_, rest));
    former.clear();
    for (git::TreeCursor& base : bases) {
      const std::optional<git::TreeEntry> old = QUORATE_TRY(base.SeekTo(entry));
      if (old && old->type() == entry.type() && std::ranges::count(former, old->id) == 0) {
        former.push_back(old->id);
      }
    }
    if (entry.type() == git::ObjectType::kTree || (entry.type() && wants_blobs())) {
      QUORATE_TRY(AddVersion(entry.id, *entry.type(), former));
    }
  }
  return Ok();
}

// A walk leaves out whole types by itself, and a bitmap does not.
Status NewObjects::ApplyFilter(std::uint64_t large_bytes) {
  if (has_bitmaps_ && !wants_blobs()) {
    items_.sent.RemoveAll(items_.index()->OfType(git::ObjectType::kBlob));
  }
  if (has_bitmaps_ && filter_ == git::FetchFilter::kTreesAndBlobs) {
    items_.sent.RemoveAll(items_.index()->OfType(git::ObjectType::kTree));
  }
  QUORATE_TRY(objects_.CountIndexed(has_bitmaps_ ? items_.sent.Count() : 0));
  if (filter_ != git::FetchFilter::kLargeBlobs) {
    return Ok();
  }
  for (Item item = items_.sent.Next(0); item != git::BitSet::kEnd;
       item = items_.sent.Next(item + 1)) {
    if (items_.TypeOf(item) == git::ObjectType::kBlob && QUORATE_TRY(IsLarge(item, large_bytes))) {
      items_.sent.Remove(item);
    }
  }
  return Ok();
}

Result<bool> NewObjects::IsLarge(Item blob, std::uint64_t large_bytes) {
  BitmapIndex::Notes unindexed;
  auto& noted = (items_.IsIndexed(blob) ? items_.index()->NotesOf(blob) : unindexed).size_bits;
  if (const std::uint8_t bits = noted; bits > 0) {
    const std::uint64_t least = std::uint64_t{1} << (bits - 1);
    if (least >= large_bytes || least <= large_bytes / 2) {
      return least >= large_bytes;
    }
  }
  const std::uint64_t size = QUORATE_TRY(objects_.ReadHead(items_.IdOf(blob))).size;
  noted = static_cast<std::uint8_t>(std::bit_width(size));
  return size >= large_bytes;
}

// Looks at the objects with a new path.
Result<bool> NewObjects::MayHaveMoved() {
  constexpr std::uint64_t kBytesMin = 64 << 10;
  constexpr std::uint64_t kBytesPerObject = 2 << 10;  // Bounds the look-ups.
  std::uint64_t bytes = 0;
  for (Item item = items_.sent.Next(0); item != git::BitSet::kEnd;
       item = items_.sent.Next(item + 1)) {
    if (!items_.lineages.contains(item) && items_.TypeOf(item) != git::ObjectType::kCommit) {
      bytes += std::max(QUORATE_TRY(objects_.ReadHead(items_.IdOf(item))).size, kBytesPerObject);
      if (bytes >= kBytesMin) {
        return true;
      }
    }
  }
  return false;
}

Result<std::uint64_t> NewObjects::EstimateBlobBytes() {
  std::uint64_t bytes = 0;
  for (Item item = items_.sent.Next(0); item != git::BitSet::kEnd;
       item = items_.sent.Next(item + 1)) {
    if (items_.TypeOf(item) != git::ObjectType::kBlob) {
      continue;
    }
    if (items_.IsIndexed(item)) {
      bytes += items_.index()->BytesOf(item).size();
    } else {
      const ObjectHead head = QUORATE_TRY(objects_.ReadHead(items_.IdOf(item)));
      bytes += head.deltas == 0 ? head.size : 0;
    }
  }
  return bytes;
}

void NewObjects::RemoveSeenBy(FetchItems known) {
  // Objects outside the index have other numbers there.
  for (Item other = known.seen.Next(known.indexed()); other != git::BitSet::kEnd;
       other = known.seen.Next(other + 1)) {
    known.seen.Remove(other);
    if (const std::optional<Item> item = items_.Find(known.IdOf(other))) {
      items_.sent.Remove(*item);
    }
  }
  items_.sent.RemoveAll(known.seen);
  items_.seen.AddAll(known.seen);
}

Status NewObjects::RemoveKnown(const std::vector<git::ObjectId>& client_trees) {
  absl::flat_hash_set<git::ObjectId> visited;
  std::vector<git::ObjectId> open;
  const auto client_has = [&](const git::ObjectId& id, git::ObjectType type) {
    if (const std::optional<Item> item = items_.Find(id)) {
      items_.sent.Remove(*item);
      items_.seen.Add(*item);
    }
    if (type == git::ObjectType::kTree && visited.insert(id).second) {
      open.push_back(id);
    }
  };
  for (const git::ObjectId& id : client_trees) {
    client_has(id, git::ObjectType::kTree);
  }
  while (!open.empty()) {
    QUORATE_TRY(objects_.CountObject());
    const SharedObject tree = QUORATE_TRY(objects_.Read(open.back(), git::ObjectType::kTree));
    open.pop_back();
    for (std::string_view rest = tree.content; !rest.empty();) {
      const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(format_, rest));
      if (entry.type()) {
        client_has(entry.id, *entry.type());
      }
    }
  }
  return Ok();
}

}  // namespace quorate::objects::internal
