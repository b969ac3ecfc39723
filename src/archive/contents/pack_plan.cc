#include "archive/contents/pack_plan.h"

#include <optional>
#include <set>
#include <string>

namespace quorate::archive {
namespace {

constexpr std::size_t kKnownRefsMax = 10'000;  // More references are not named as known.

}  // namespace

Result<std::set<git::ObjectId>> FindLacking(objects::ObjectStore& objects,
                                            const std::vector<txn::CommittedChange>& changes) {
  std::set<git::ObjectId> seen;  // References often name the same object.
  std::set<git::ObjectId> lacking;
  for (const txn::CommittedChange& change : changes) {
    for (const txn::CommittedChange::Move& move : change.moves) {
      if (move.after && move.after->symref.empty() && seen.insert(move.after->id).second &&
          !QUORATE_TRY(objects.Contains(move.after->id))) {
        lacking.insert(move.after->id);
      }
    }
  }
  return lacking;
}

std::vector<git::ObjectId> ValuesOf(const Segment& segment) {
  std::set<git::ObjectId> values;
  for (const txn::CommittedChange& change : segment.changes) {
    for (const txn::CommittedChange::Move& move : change.moves) {
      if (move.after && move.after->symref.empty() && segment.Has(move.after)) {
        values.insert(move.after->id);
      }
    }
  }
  return {values.begin(), values.end()};
}

Result<std::vector<git::ObjectId>> ValuesBefore(const std::vector<txn::CommittedChange>& changes,
                                                const txn::Snapshot* snapshot,
                                                RepositoryId repository) {
  std::vector<git::ObjectId> values;
  std::set<std::string, std::less<>> moved;
  for (const txn::CommittedChange& change : changes) {
    for (const txn::CommittedChange::Move& move : change.moves) {
      if (moved.insert(move.name).second && move.before && move.before->symref.empty()) {
        values.push_back(move.before->id);
      }
    }
  }
  // Without these the pack is only larger.
  if (snapshot != nullptr) {
    QUORATE_TRY(snapshot->ForEachRef(repository, "", [&](const txn::Ref& ref) {
      if (ref.value.symref.empty() && !moved.contains(ref.name)) {
        values.push_back(ref.value.id);
      }
      return values.size() < kKnownRefsMax;
    }));
  }
  return values;
}

std::optional<git::ObjectId> ArchivedValueAfter(const Segment& segment, std::string_view name,
                                                std::optional<git::ObjectId> before) {
  std::optional<git::ObjectId> value = before;
  for (const txn::CommittedChange& change : segment.changes) {
    for (const txn::CommittedChange::Move& move : change.moves) {
      if (move.name == name) {
        value = move.after && move.after->symref.empty() && segment.Has(move.after)
                    ? std::optional(move.after->id)
                    : std::nullopt;
      }
    }
  }
  return value;
}

Result<PackPlan> PlanPack(objects::ObjectStore& objects, const Segment& segment,
                          const std::vector<git::ObjectId>& archived) {
  PackPlan plan{.tips = ValuesOf(segment), .known = {}};
  if (plan.tips.empty()) {
    return plan;
  }
  const std::set<git::ObjectId> known(archived.begin(), archived.end());
  for (const git::ObjectId& id : known) {
    if (QUORATE_TRY(objects.Contains(id))) {
      plan.known.push_back(id);
    }
  }
  std::erase_if(plan.tips, [&known](const git::ObjectId& id) { return known.contains(id); });
  return plan;
}

}  // namespace quorate::archive
