// Lists the objects of one type: those that revisions reach, or all that exist.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "query/common/repo.h"
#include "query/history/revision_set.h"

namespace quorate::query {

// In the order of `git rev-list --objects`, each with the first path at which it was met.
Status WalkBlobs(Repo& repo, const RevisionSet& set,
                 const std::function<Status(const ObjectId& id, std::string_view path)>& visit);

// The annotated tags among the tips, and those that they point at.
Status WalkTags(Repo& repo, const RevisionSet& set, const Visit<ObjectId>& visit);

// Also unreachable ones, in no particular order. kUnavailable: a fork still has objects of its origin.
Status ForEachObject(Repo& repo, ObjectType type,
                     const std::function<Status(const ObjectId& id, std::uint64_t size)>& visit);

}  // namespace quorate::query
