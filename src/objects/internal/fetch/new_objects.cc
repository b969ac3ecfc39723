#include "objects/internal/fetch/new_objects.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "git/object/parsed_object.h"
#include "git/object/tree_iterator.h"

namespace quorate::objects::internal {
namespace {

// A commit may name thousands of parents, also the same one. Without a base the answer is only larger.
constexpr std::size_t kBaseTreesMax = 8;

}  // namespace

bool NewObjects::IsSent(const git::ObjectId& id) const {
  const std::optional<Index> index = items_.Find(id);
  return index && items_.list[*index].is_sent;
}

// An object that is not yet an item becomes one that the client has.
Result<NewObjects::Index> NewObjects::Note(const git::ObjectId& id, git::ObjectType type) {
  const auto [at, is_new] = items_.by_id.try_emplace(id, static_cast<Index>(items_.list.size()));
  if (is_new) {
    items_.list.push_back({.id = id, .type = type});
    // The walk has counted commits.
    QUORATE_TRY(type == git::ObjectType::kCommit ? Ok() : objects_.CountObject());
  }
  return at->second;
}

Status NewObjects::Add(const git::ObjectId& id, git::ObjectType type) {
  const Index index = QUORATE_TRY(Note(id, type));
  count_ += std::exchange(items_.list[index].is_sent, true) ? 0U : 1U;
  return Ok();
}

Status NewObjects::AddTree(const git::ObjectId& id, const std::vector<git::ObjectId>& bases) {
  std::vector<git::ObjectId> some;
  for (const git::ObjectId& base : bases) {
    if (some.size() < kBaseTreesMax && std::ranges::find(some, base) == some.end()) {
      some.push_back(base);
    }
  }
  QUORATE_TRY(AddVersion(id, git::ObjectType::kTree, some));
  while (!open_.empty()) {
    const Step step = std::move(open_.back());
    open_.pop_back();
    QUORATE_TRY(AddLevel(step));
  }
  return Ok();
}

// `former` is what the bases have at the path of the object. Each of these is sent already, or the client has it.
Status NewObjects::AddVersion(const git::ObjectId& id, git::ObjectType type,
                              const std::vector<git::ObjectId>& former) {
  if (items_.by_id.contains(id) || std::ranges::find(former, id) != former.end()) {
    return Ok();
  }
  std::optional<Index> similar;
  for (auto at = former.rbegin(); at != former.rend(); ++at) {
    similar = QUORATE_TRY(Note(*at, type));
  }
  QUORATE_TRY(Add(id, type));
  if (similar) {
    items_.list.back().former = similar;
    items_.list.back().first = items_.list[*similar].first.value_or(*similar);
  }
  if (type == git::ObjectType::kTree) {
    open_.push_back({id, former});
  }
  return Ok();
}

Status NewObjects::AddLevel(const Step& step) {
  const SharedObject tree = QUORATE_TRY(objects_.Read(step.tree, git::ObjectType::kTree));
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
    if (entry.type() == git::ObjectType::kTree || (entry.type() && !no_blobs_)) {
      QUORATE_TRY(AddVersion(entry.id, *entry.type(), former));
    }
  }
  return Ok();
}

// Looks at the objects with a new path.
Result<bool> NewObjects::MayHaveMoved() {
  constexpr std::uint64_t kBytesMin = 64 << 10;
  constexpr std::uint64_t kBytesPerObject = 2 << 10;  // Bounds the look-ups.
  std::uint64_t bytes = 0;
  for (const FetchItems::Item& item : items_.list) {
    if (item.is_sent && !item.former && item.type != git::ObjectType::kCommit) {
      const std::optional<ObjectHead> head = QUORATE_TRY(objects_.source().FindHead(item.id));
      bytes += std::max(head ? head->size : 0, kBytesPerObject);
      if (bytes >= kBytesMin) {
        return true;
      }
    }
  }
  return false;
}

Status NewObjects::RemoveKnown(const std::vector<git::ObjectId>& client_trees) {
  absl::flat_hash_set<git::ObjectId> visited;
  std::vector<git::ObjectId> open;
  const auto client_has = [&](const git::ObjectId& id, git::ObjectType type) {
    if (const std::optional<Index> index = items_.Find(id)) {
      count_ -= std::exchange(items_.list[*index].is_sent, false) ? 1U : 0U;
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
