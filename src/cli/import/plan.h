// Decides what an import changes on the server. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/import/listing.h"

namespace quorate::cli {

// A repository as the server describes it.
struct StoredRepository {
  enum class Import : std::uint8_t { kNone, kUnfinished, kFinished };
  struct Ref {
    std::string id;  // Empty: it was deleted here.
    bool changed_here = false;
  };

  bool exists = false;
  Import import = Import::kNone;
  std::string format{};
  std::string head{};
  bool head_changed_here = false;
  std::map<std::string, Ref> refs{};
  std::string warning{};  // About its name, after a creation.

  // The first import has not begun, or not ended.
  bool is_new() const {
    return import == Import::kUnfinished || (import == Import::kNone && refs.empty());
  }
};

struct RefMove {
  std::string name;
  std::string old_id;  // Empty: no reference.
  std::string new_id;

  friend bool operator==(const RefMove&, const RefMove&) = default;
};

struct ImportPlan {
  std::vector<RefMove> moves{};
  std::string head{};  // As RefListing::head. Differs from that if the source lacks its branch.
  bool moves_head = false;
  std::vector<std::string>
      refused{};  // They differ from the source, and were changed here. HEAD may be among them.
  std::vector<std::string> only_here{};  // The source does not have them, and they stay.
};

// Brings the commit of a detached HEAD. The first plan after HEAD has moved deletes it.
inline constexpr std::string_view kHeadCarrier = "refs/import/detached-head";
// Brings commits at which their own reference must not stop. It is deleted when the reference has arrived.
inline constexpr std::string_view kStepCarrier = "refs/import/step";

inline bool IsCarrier(std::string_view name) {
  return name == kHeadCarrier || name == kStepCarrier;
}

// Whether the source has branches, but not the one that its HEAD names.
bool HasDanglingHead(const RefListing& source);

// What makes the server equal to the source, except for what was changed here.
ImportPlan PlanImport(const RefListing& source, const StoredRepository& stored);

// Deletions come first, because they make space for new names. The branch of `head` has most of the history. Other branches
// and tags precede the rest, such as refs/pull/, so that an interrupted import has what people need.
void SortForSending(std::vector<RefMove>& moves, const std::string& head);

// Whether the plan may be carried out. Without `update`, a repository that is in use only gets what it lacks.
Status CheckPlan(const ImportPlan& plan, const RefListing& source, const StoredRepository& stored,
                 bool update);

}  // namespace quorate::cli
