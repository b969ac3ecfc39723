// Lets a walk of A...B begin with the commits that Git has read at that point. Defined in ancestry.cc.
#pragma once

#include "query/commit_table.h"
#include "query/repo.h"

namespace quorate::query {

// Loads the commits that the search for the merge bases of two commits reads. REQUIRES: no commit has flags, as is the
// case afterwards.
Status LoadUntilMergeBases(CommitTable& table, const ObjectId& one, const ObjectId& other);

}  // namespace quorate::query
