#include "cli/import/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <tuple>

#include "git/default_branch.h"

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

// Whether HEAD would name a branch after the import. A broken one counts: it is reported, and a later run may bring it.
bool HasBranchOf(const std::string& head, const RefListing& source) {
  const std::string branch =
      head.starts_with(kSymbolicPrefix) ? head.substr(kSymbolicPrefix.size()) : "";
  return source.refs.contains(branch) || source.skipped.contains(branch);
}

// With a HEAD that names no branch, clones would have no files.
std::string ChooseHead(const RefListing& source, const StoredRepository& stored) {
  std::vector<std::string_view> names;
  names.reserve(source.refs.size());
  for (const auto& [name, id] : source.refs) {
    names.emplace_back(name);
  }
  // A stored HEAD may be a copy of the source's that names no branch. A repeated import must not fail for that.
  const bool was_copied = stored.head == source.head &&
                          !stored.refs.contains(source.head.substr(kSymbolicPrefix.size()));
  const bool stays = stored.head_changed_here ||
                     (!stored.is_new() && (was_copied || HasBranchOf(stored.head, source)));
  return stays ? stored.head
               : std::string(kSymbolicPrefix) + git::ChooseDefaultBranch(names).value_or("");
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

bool HasDanglingHead(const RefListing& source) {
  const auto first = source.refs.lower_bound("refs/heads/");
  return source.head.starts_with(kSymbolicPrefix) && !HasBranchOf(source.head, source) &&
         first != source.refs.end() && first->first.starts_with("refs/heads/");
}

ImportPlan PlanImport(const RefListing& source, const StoredRepository& stored) {
  ImportPlan plan{.head = HasDanglingHead(source) ? ChooseHead(source, stored) : source.head};
  if (!plan.head.empty() && plan.head != stored.head) {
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

void SortForSending(std::vector<RefMove>& moves, const std::string& head) {
  std::ranges::stable_sort(moves, {}, [&head](const RefMove& move) {
    return std::tuple(!move.new_id.empty(), head != std::string(kSymbolicPrefix) + move.name,
                      !move.name.starts_with("refs/heads/"), !move.name.starts_with("refs/tags/"));
  });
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
