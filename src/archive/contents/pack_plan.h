// What the pack of a segment has to have, now that some objects may have been removed from the repository:
// by pruning, or by `quorate repo purge`.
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

// Values that references had before `changes`. With `snapshot`, which has no later changes, also those that did not move.
Result<std::vector<git::ObjectId>> ValuesBefore(const std::vector<txn::CommittedChange>& changes,
                                                const txn::Snapshot* snapshot,
                                                RepositoryId repository);

// The object that the reference `name` has at the end of `segment`, unless the segment lacks it. `before`: the same for
// the previous segment.
std::optional<git::ObjectId> ArchivedValueAfter(const Segment& segment, std::string_view name,
                                                std::optional<git::ObjectId> before);

// The ids that git needs to write the objects of a segment.
struct PackPlan {
  std::vector<git::ObjectId> tips;
  std::vector<git::ObjectId> known;  // The archive has them already.
};
// `archived` may name objects that the store does not have.
Result<PackPlan> PlanPack(objects::ObjectStore& objects, const Segment& segment,
                          const std::vector<git::ObjectId>& archived);

}  // namespace quorate::archive
