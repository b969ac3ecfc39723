// Repeats the renames that have taken a repository out of a prefix with grants since the moment of a restore. A grant
// cannot exclude a repository, so only its name keeps such a repository closed.
// docs/decisions/0081-a-restore-repeats-revocations.md.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/restore/revoked_rights.h"

namespace quorate::archive {

struct LaterName {
  std::string name{};
  // True if the repository was deleted, and `name` was its last name.
  bool is_deleted = false;
};
using LaterNames = std::map<RepositoryKey, LaterName>;

struct RepeatedMove {
  std::string from{};   // The name at the moment.
  std::string later{};  // The name that the repository got.
  std::string to{};     // `later`, or a spare name in the same folder if that is taken.
  // The prefixes with grants that the repository has left.
  std::vector<std::string> prefixes{};

  // Describes the revoked right for the operator.
  std::string Describe(bool is_revived) const;
};

// Returns the moves of `contents.repositories`, in an order in which each finds its name free.
std::vector<RepeatedMove> PlanMoves(const Contents& contents, const LaterNames& later);

// Renames `contents.repositories`, so that a restore never creates them under their former names. The records of the
// server stay as they are, because RestoreAccess() moves them.
void ApplyMoves(const std::vector<RepeatedMove>& moves, Contents& contents);

}  // namespace quorate::archive
