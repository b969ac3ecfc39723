#include "objects/internal/prune/fork_plan.h"

#include <absl/container/flat_hash_set.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "git/object/parsed_object.h"
#include "objects/internal/prune/fork_memory.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_names.h"

namespace quorate::objects::internal {
namespace {

// It uses the parsers of queries, because the second witness uses git::ForEachLink().
Result<ReachLayers::Ids> ReadChildren(StoreContext& context, const git::ObjectId& id) {
  const std::optional<ObjectHead> head = QUORATE_TRY(context.reader.FindHead(id));
  ReachLayers::Ids children;
  if (head && head->type == git::ObjectType::kBlob) {
    return children;
  }
  const std::optional<git::Object> object =
      QUORATE_TRY(context.reader.Find(id, git::kParsedObjectBytesMax));
  if (!object) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " is needed and missing");
  }
  if (object->type == git::ObjectType::kTag) {
    children.push_back(QUORATE_TRY(git::ParseTag(context.format, object->content)).target);
  } else if (object->type == git::ObjectType::kCommit) {
    const git::ParsedCommit commit = QUORATE_TRY(git::ParseCommit(context.format, object->content));
    children = commit.parents;
    children.push_back(commit.tree);
  } else {
    for (std::string_view rest = object->content; !rest.empty();) {
      const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(context.format, rest));
      if (git::CanonicalMode(entry.mode) != git::kSubmoduleMode) {
        children.push_back(entry.id);
      }
    }
  }
  return children;
}

Result<NameSet> WalkBeyondKnown(StoreContext& context, ReachLayers::Ids next,
                                const ReachLayers::IsKnown& is_known,
                                const std::stop_token& cancelled) {
  absl::flat_hash_set<git::ObjectId> seen;
  const auto is_old = [&](const git::ObjectId& id) {
    return !seen.insert(id).second || is_known(id);
  };
  std::erase_if(next, is_old);
  ReachLayers::Ids added;
  while (!next.empty()) {
    if (cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the pruning was cancelled");
    }
    added.push_back(next.back());
    next.pop_back();
    for (const git::ObjectId& child : QUORATE_TRY(ReadChildren(context, added.back()))) {
      if (!is_old(child)) {
        next.push_back(child);
      }
    }
  }
  return SortedNamesOf(context.format, std::move(added));
}

Result<std::shared_ptr<const NameSet>> ReadBeyondBottom(StoreContext& context, const PackFile& pack,
                                                        const NameSet* bottom) {
  const std::string index = context.packs() + "/" + pack.name + ".idx";
  QUORATE_TRY(context.damage.Reported(VerifyChecksum(context.files, context.format, index)));
  const NameSet all(context.format,
                    QUORATE_TRY(ObjectNames(context.files, context.format, {index}).ReadAll()));
  if (bottom == nullptr) {
    return std::make_shared<const NameSet>(all);
  }
  std::string beyond;
  std::size_t next = 0;  // The largest pack has nearly the same names, and so needs few searches.
  for (std::size_t i = 0; i < all.count(); ++i) {
    const std::string_view name = all.At(i);
    const bool is_next = next < bottom->count() && bottom->At(next) == name;
    if (const std::size_t found = is_next ? next : bottom->Find(name); found != NameSet::kNone) {
      next = found + 1;
    } else {
      beyond += name;
    }
  }
  return std::make_shared<const NameSet>(context.format, std::move(beyond));
}

// The name of a pack stands for its bytes, so only new packs are read.
Status UpdatePacks(StoreContext& context, const std::vector<PackFile>& packs, ForkMemory& memory) {
  auto former = std::exchange(memory.beyond_bottom, {});
  for (const PackFile& pack : packs) {
    if (!memory.beyond_bottom.insert(former.extract(pack.name)).inserted) {
      memory.beyond_bottom[pack.name] =
          QUORATE_TRY(ReadBeyondBottom(context, pack, memory.reached.bottom().get()));
    }
  }
  return Ok();
}

}  // namespace

Result<std::string> FindUnneededInFork(StoreContext& context, const std::vector<PackFile>& packs,
                                       const DropRequest& request,
                                       const WalkHistory& walk_history) {
  ForkMemory memory = RecallForks(context, ForkMemory::Of::kPlan);
  const std::shared_ptr<const NameSet> former_bottom = memory.reached.bottom();
  const auto walk = [&](const ReachLayers::Ids& tips, const ReachLayers::IsKnown& is_known) {
    return is_known ? WalkBeyondKnown(context, tips, is_known, request.cancelled)
                    : walk_history(tips);
  };
  const std::set<git::ObjectId> tips =
      QUORATE_TRY(FindPresentTips(context, request.references, request.tips));
  QUORATE_TRY(memory.reached.Update(tips, request.fork, walk));
  if (memory.reached.bottom() != former_bottom) {
    memory.beyond_bottom.clear();
  }
  QUORATE_TRY(UpdatePacks(context, packs, memory));
  absl::flat_hash_set<git::ObjectId> unneeded;
  for (const auto& [pack, names] : memory.beyond_bottom) {
    for (std::size_t i = 0; i < names->count(); ++i) {
      const git::ObjectId id = git::ObjectId::FromRaw(context.format, names->At(i)).value();
      if (!memory.reached.Contains(id.raw()) && !context.dropped.Contains(id)) {
        unneeded.insert(id);
      }
    }
  }
  RememberForks(context, ForkMemory::Of::kPlan, std::move(memory));
  return SortedNamesOf(context.format, {unneeded.begin(), unneeded.end()}).names();
}

}  // namespace quorate::objects::internal
