#include "objects/internal/repack/repack_versions.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "git/object/tree_iterator.h"
#include "git/pack/zlib.h"
#include "objects/internal/fetch/form_encoder.h"
#include "objects/internal/repack/repack_order.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

class VersionDeltas {
 public:
  VersionDeltas(StoreContext& context, FetchSource& source, RepackEntries& entries)
      : context_(context), source_(source), entries_(entries), encoder_(source, kObjectBytesMax) {}

  Status AddOfCommit(Item commit, const std::stop_token& cancelled);

 private:
  static constexpr std::uint64_t kObjectBytesMin = 64;
  static constexpr std::uint64_t kObjectBytesMax = 16 << 20;
  // Deltas and added bases stay in memory until they are written.
  static constexpr std::uint64_t kHeldBytesMax = 48 << 20;

  struct Version {
    git::ObjectId id;
    git::ObjectId former;
    git::ObjectType type;
  };

  Result<std::optional<SharedObject>> ReadLive(const git::ObjectId& id, git::ObjectType type);
  Result<std::optional<git::ParsedCommit>> ReadCommit(const git::ObjectId& id);
  Status Visit(const Version& version);
  Status CompareTrees(const Version& version);
  bool BuildsOn(Item item, Item base) const;
  Status TryDelta(Item item, const git::ObjectId& base);
  Result<PackedForm> CopyWhole(const git::ObjectId& id);

  StoreContext& context_;
  FetchSource& source_;
  RepackEntries& entries_;
  FormEncoder encoder_;
  git::BitSet visited_;
  std::vector<Version> open_;
  std::uint64_t held_bytes_ = 0;
};

// Nothing for an object that was removed, which must not enter another pack, or that is too large.
Result<std::optional<SharedObject>> VersionDeltas::ReadLive(const git::ObjectId& id,
                                                            git::ObjectType type) {
  Result<std::optional<SharedObject>> object = context_.reader.FindQuickly(id, kObjectBytesMax);
  const bool is_unfit = object ? *object && (*object)->type != type
                               : object.error().code() == Code::kResourceExhausted;
  return is_unfit ? std::optional<SharedObject>() : std::move(object);
}

// Only the tree and the parents of the result are valid.
Result<std::optional<git::ParsedCommit>> VersionDeltas::ReadCommit(const git::ObjectId& id) {
  const std::optional<SharedObject> object = QUORATE_TRY(ReadLive(id, git::ObjectType::kCommit));
  Result<git::ParsedCommit> commit =
      git::ParseCommit(context_.format, object ? object->content : "");
  return commit ? std::optional(*std::move(commit)) : std::nullopt;
}

Status VersionDeltas::AddOfCommit(Item commit, const std::stop_token& cancelled) {
  const auto own = QUORATE_TRY(ReadCommit(entries_.items.IdOf(commit)));
  if (!own || own->parents.empty()) {
    return Ok();
  }
  if (const auto parent = QUORATE_TRY(ReadCommit(own->parents.front()))) {
    open_.push_back({.id = own->tree, .former = parent->tree, .type = git::ObjectType::kTree});
  }
  while (!open_.empty() && !cancelled.stop_requested()) {
    const Version version = open_.back();
    open_.pop_back();
    QUORATE_TRY(Visit(version));
  }
  return cancelled.stop_requested() ? Error(Code::kCancelled, "the repack was cancelled") : Ok();
}

Status VersionDeltas::Visit(const Version& version) {
  const std::optional<Item> item = entries_.items.Find(version.id);
  if (!item || version.id == version.former || visited_.Has(*item) ||
      entries_.items.TypeOf(*item) != version.type ||
      entries_.SearchOf(*item) == RepackEntries::Search::kDone) {
    return Ok();
  }
  visited_.Add(*item);
  QUORATE_TRY(version.type == git::ObjectType::kTree ? CompareTrees(version) : Ok());
  const std::optional<Item> former = entries_.items.Find(version.former);
  if (former && entries_.SearchOf(*item) == RepackEntries::Search::kInside &&
      entries_.source_of[*former] == entries_.source_of[*item]) {
    return Ok();
  }
  if (!entries_.forms[*item]->base) {
    return TryDelta(*item, version.former);
  }
  // A push of many commits has its newest versions whole, and its oldest ones are close to those of the push before.
  const bool may_reverse = former && entries_.source_of[*former] != RepackEntries::kNoSource &&
                           !entries_.forms[*former]->base && !BuildsOn(*item, *former);
  return may_reverse ? TryDelta(*former, version.id) : Ok();
}

// Also true for a chain that is too long for one more delta, or that is a cycle.
bool VersionDeltas::BuildsOn(Item item, Item base) const {
  for (std::uint32_t depth = 0; depth < kRepackDepthMax && item != base; ++depth) {
    const std::optional<git::ObjectId>& next = entries_.forms[item]->base;
    if (!next) {
      return false;
    }
    item = entries_.items.Find(*next).value();
  }
  return true;
}

// A malformed tree of an old history only ends the comparison.
Status VersionDeltas::CompareTrees(const Version& version) {
  const std::optional<SharedObject> tree = QUORATE_TRY(ReadLive(version.id, version.type));
  const std::optional<SharedObject> former = QUORATE_TRY(ReadLive(version.former, version.type));
  if (!tree || !former) {
    return Ok();
  }
  git::TreeCursor before(context_.format, former->content, nullptr);
  git::TreeCursor after(context_.format, tree->content, nullptr);
  for (auto next = before.TakeDifference(after); next && *next;
       next = before.TakeDifference(after)) {
    if (const git::EntryPair& pair = **next; pair.mode_before != 0 && pair.mode_after != 0) {
      open_.push_back({.id = pair.after,
                       .former = pair.before,
                       .type = pair.is_folder() ? git::ObjectType::kTree : git::ObjectType::kBlob});
    }
  }
  return Ok();
}

Status VersionDeltas::TryDelta(Item item, const git::ObjectId& base) {
  const git::ObjectId id = entries_.items.IdOf(item);
  const git::ObjectType type = entries_.items.TypeOf(item);
  const std::uint64_t size = entries_.forms[item]->size;
  const std::uint64_t whole_bytes = entries_.forms[item]->stream.size();
  if (size < kObjectBytesMin || size > kObjectBytesMax || held_bytes_ > kHeldBytesMax ||
      context_.reader.IsDropped(base)) {
    return Ok();
  }
  // A delta has the type of its base.
  const std::optional<ObjectHead> head = QUORATE_TRY(source_.FindHead(base));
  if (!head || head->type != type || std::max(head->size, head->base_size) > kObjectBytesMax) {
    return Ok();
  }
  std::optional<PackedForm> delta = QUORATE_TRY(encoder_.Delta(id, base, /*size_min=*/0));
  if (!delta || delta->stream.size() >= whole_bytes) {
    return Ok();
  }
  if (!entries_.items.Find(base)) {
    // If a fork shares the other pack, no later repack drops this copy.
    constexpr std::uint64_t kSlackBytes = 128;
    PackedForm copy = QUORATE_TRY(CopyWhole(base));
    if (copy.stream.size() + delta->stream.size() > whole_bytes * 3 / 2 + kSlackBytes) {
      return Ok();
    }
    held_bytes_ += copy.stream.size();
    entries_.Offer(base, type, std::move(copy), RepackEntries::kNoSource);
  }
  held_bytes_ += delta->stream.size();
  delta->base = base;
  entries_.Offer(id, type, *std::move(delta), RepackEntries::kNoSource);
  return Ok();
}

// The repack does not watch the pages of other packs, so the bytes are checked after they have left the file.
Result<PackedForm> VersionDeltas::CopyWhole(const git::ObjectId& id) {
  const std::optional<PackedForm> stored = QUORATE_TRY(source_.FindForm(id));
  if (!stored || stored->base) {
    return encoder_.Whole(id);
  }
  const auto entry = std::make_shared<const std::string>(stored->entry);
  if (git::Crc32(*entry) != stored->crc) {
    return WrongCrc(id);
  }
  return PackedForm{
      .stream = std::string_view(*entry).substr(entry->size() - stored->stream.size()),
      .size = stored->size,
      .owner = entry};
}

}  // namespace

Status AddVersionDeltas(StoreContext& context, FetchSource& source, RepackEntries& entries,
                        const std::stop_token& cancelled) {
  VersionDeltas deltas(context, source, entries);
  for (Item item = 0; item < entries.items.size(); ++item) {
    if (entries.items.TypeOf(item) == git::ObjectType::kCommit &&
        entries.SearchOf(item) != RepackEntries::Search::kDone) {
      // Damage in another pack must not keep these from being repacked.
      Status added = context.damage.Reported(deltas.AddOfCommit(item, cancelled));
      if (!added && added.error().code() != Code::kCorruption) {
        return added;
      }
    }
  }
  return Ok();
}

}  // namespace quorate::objects::internal
