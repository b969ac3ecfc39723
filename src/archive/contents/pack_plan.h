// Determines the objects that the pack of a segment needs. Pruning or `quorate repo purge` may have
// removed some objects from the repository since the changes were made.
#pragma once

#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "archive/format/segment.h"
#include "base/ids.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/object_store.h"
#include "txn/changes.h"
#include "txn/snapshot.h"

namespace quorate::archive {

// The values that references get in `changes`, and whose objects are gone.
Result<std::set<git::ObjectId>> FindLacking(objects::ObjectStore& objects,
                                            const std::vector<txn::CommittedChange>& changes);

// All objects that references get as their values in a segment, unless it lacks them.
std::vector<git::ObjectId> ValuesOf(const Segment& segment);

// Returns the values that the moved references had before `changes`. With `snapshot`, which must
// have no later changes, it adds values of references that did not move.
Result<std::vector<git::ObjectId>> ValuesBefore(const std::vector<txn::CommittedChange>& changes,
                                                const txn::Snapshot* snapshot,
                                                RepositoryId repository);

// Returns the object that the reference `name` has at the end of `segment`, unless the segment
// lacks it. `before` is the result for the previous segment.
std::optional<git::ObjectId> ArchivedValueAfter(const Segment& segment, std::string_view name,
                                                std::optional<git::ObjectId> before);

// The ids that git needs to write the objects of a segment.
struct PackPlan {
  std::vector<git::ObjectId> tips;
  // Objects that the archive already has.
  std::vector<git::ObjectId> known;
};
// `archived` may name objects that the store does not have.
Result<PackPlan> PlanPack(objects::ObjectStore& objects, const Segment& segment,
                          const std::vector<git::ObjectId>& archived);

}  // namespace quorate::archive
