// What the rename of a repository does to the records of this module, and what it changes for the callers.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_table.h"
#include "access/names.h"
#include "base/result.h"
#include "txn/transaction.h"

namespace quorate::access {

inline constexpr std::size_t kFormerNamesMax = 1000;  // Of one repository.

struct Renaming {
  std::string from;
  std::string to;
  bool reuses_name = false;  // `to` may be a former name of another repository, which loses it.
};

// Makes `from` a former name. Moves the grants, token scopes, webhooks and scripts of exactly that name. Of two grants
// for one subject the higher one stays. For AccessChanges::Run().
//   kAlreadyExists       `to` is a former name of another repository, or both names have a script for one event
//   kResourceExhausted   the repository has kFormerNamesMax former names
Status StageRenaming(txn::Transaction& transaction, const Renaming& renaming);

// Whether what has this scope now applies to the repository once it is renamed.
bool CoversAfter(std::string_view scope, const Renaming& renaming);

// The refusal to give a repository a former name of another one.
Error FormerNameInUse(std::string_view name);

// The level of a subject, or of a token that is limited to a prefix, before and after a rename.
struct AccessShift {
  std::string subject;
  std::string token{};  // Empty: the shift is that of the subject itself.
  Level before = Level::kNone;
  Level after = Level::kNone;

  friend bool operator==(const AccessShift&, const AccessShift&) = default;
};

// The levels that a rename would change, in the order of subjects. A group stands for its members, and `authenticated` for
// all users. REQUIRES: no name is in a storage of GitLab.
std::vector<AccessShift> FindShifts(const AccessTable& table, const Renaming& renaming);

}  // namespace quorate::access
