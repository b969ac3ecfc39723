#include "cli/import/plan.h"

#include <fmt/format.h>

#include <string>

namespace quorate::cli {
namespace {

void PlanRef(const std::string& name, const std::string& id, const StoredRepository& stored,
             ImportPlan& plan) {
  const auto found = stored.refs.find(name);
  if (found == stored.refs.end()) {
    plan.moves.push_back({.name = name, .old_id = "", .new_id = id});
  } else if (found->second.id == id) {
    return;
  } else if (!found->second.changed_here) {
    plan.moves.push_back({.name = name, .old_id = found->second.id, .new_id = id});
  } else {
    (id.empty() ? plan.only_here : plan.refused).push_back(name);
  }
}

// The name of a reference that keeps the plan from being a mere addition; empty if there is none.
std::string FirstDifference(const ImportPlan& plan) {
  for (const RefMove& move : plan.moves) {
    if (!move.old_id.empty() && move.name != kStepCarrier) {
      return move.name;
    }
  }
  if (!plan.refused.empty()) {
    return plan.refused.front();
  }
  if (!plan.moves.empty() && !plan.only_here.empty()) {
    return plan.only_here.front();
  }
  return plan.moves_head ? "HEAD" : "";
}

}  // namespace

ImportPlan PlanImport(const RefListing& source, const StoredRepository& stored) {
  ImportPlan plan;
  if (!source.head.empty() && source.head != stored.head) {
    plan.moves_head = !stored.head_changed_here;
    if (stored.head_changed_here) {
      plan.refused.emplace_back("HEAD");
    }
  }
  const std::string carrier(kHeadCarrier);
  const bool carries = plan.moves_head && source.is_detached() && !source.refs.contains(carrier);
  for (const auto& [name, id] : source.refs) {
    PlanRef(name, id, stored, plan);
  }
  if (carries) {
    PlanRef(carrier, source.head, stored, plan);
  }
  for (const auto& [name, ref] : stored.refs) {
    if (!source.refs.contains(name) && !source.skipped.contains(name) &&
        !(carries && name == carrier)) {
      PlanRef(name, "", stored, plan);
    }
  }
  return plan;
}

Status CheckPlan(const ImportPlan& plan, const RefListing& source, const StoredRepository& stored,
                 bool update) {
  if (stored.is_new()) {
    return Ok();
  }
  const bool was_imported = stored.import == StoredRepository::Import::kFinished;
  if (update && was_imported) {
    if (source.refs.empty() && !source.is_detached() && !plan.moves.empty()) {
      return Error(Code::kInvalidArgument,
                   "the source is empty, so --update would delete all references");
    }
    return Ok();
  }
  const std::string differs = FirstDifference(plan);
  if (differs.empty()) {
    return Ok();
  }
  return Error(Code::kAlreadyExists,
               was_imported ? fmt::format("the repository was imported already, and {} differs "
                                          "from the source; --update follows the source",
                                          differs)
                            : fmt::format("the repository exists already and was not imported, and "
                                          "{} differs from the source; choose another name",
                                          differs));
}

}  // namespace quorate::cli
