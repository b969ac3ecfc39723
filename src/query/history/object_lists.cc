#include "query/history/object_lists.h"

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "query/files/tree.h"
#include "query/history/walk.h"

namespace quorate::query {
namespace {

using VisitBlob = std::function<Status(const ObjectId& id, std::string_view path)>;

// Visits the blobs at and below an object that are not in `seen`, and adds them.
Status VisitNew(Repo& repo, const ObjectId& id, ObjectType type, std::string_view path,
                absl::flat_hash_set<ObjectId>& seen, const VisitBlob& visit) {
  if (type == ObjectType::kCommit || !seen.insert(id).second) {
    return Ok();
  }
  if (type == ObjectType::kBlob) {
    return visit(id, path);
  }
  return WalkTree(repo, id, path, [&](const Entry& entry) -> Result<bool> {
    if (entry.is_submodule() || !seen.insert(entry.id).second) {
      return false;
    }
    QUORATE_TRY(entry.is_blob() ? visit(entry.id, entry.path) : Ok());
    return true;
  });
}

}  // namespace

Status WalkBlobs(Repo& repo, const RevisionSet& set, const VisitBlob& visit) {
  const WalkedTrees trees = QUORATE_TRY(FindTrees(repo, set));
  const VisitBlob ignore = [](const ObjectId&, std::string_view) { return Ok(); };
  absl::flat_hash_set<ObjectId> seen;
  for (const bool excluded : {true, false}) {
    const VisitBlob& chosen = excluded ? ignore : visit;
    for (const Tip& tip : set.tips) {
      if (const auto id = tip.excluded == excluded ? QUORATE_TRY(repo.Peel(tip.id, std::nullopt))
                                                   : std::nullopt) {
        const ObjectType type = QUORATE_TRY(repo.ReadInfo(*id)).type;
        QUORATE_TRY(VisitNew(repo, *id, type, tip.path, seen, chosen));
      }
    }
    for (const ObjectId& tree : excluded ? trees.excluded : trees.included) {
      QUORATE_TRY(VisitNew(repo, tree, ObjectType::kTree, "", seen, chosen));
    }
  }
  return Ok();
}

Status WalkTags(Repo& repo, const RevisionSet& set, const Visit<ObjectId>& visit) {
  absl::flat_hash_set<ObjectId> seen;
  for (const bool excluded : {true, false}) {
    for (const Tip& tip : set.tips) {
      for (ObjectId id = tip.id; tip.excluded == excluded &&
                                 QUORATE_TRY(repo.ReadInfo(id)).type == ObjectType::kTag &&
                                 seen.insert(id).second;) {
        QUORATE_TRY(excluded ? Ok() : visit(id));
        id = QUORATE_TRY(repo.TargetOf(id));
      }
    }
  }
  return Ok();
}

Status ForEachObject(Repo& repo, ObjectType type,
                     const std::function<Status(const ObjectId& id, std::uint64_t size)>& visit) {
  QUORATE_TRY(repo.host().CatchUp());
  if (repo.host().HasInheritedObjects()) {
    return Error(Code::kUnavailable, "the fork still has objects of its origin; try again");
  }
  return repo.objects().ForEachId(repo.zero(), 0, [&](const ObjectId& id) -> Status {
    QUORATE_TRY(repo.Step());
    const auto head = QUORATE_TRY(repo.objects().FindHead(id));
    return head && head->type == type ? visit(id, head->size) : Ok();
  });
}

}  // namespace quorate::query
