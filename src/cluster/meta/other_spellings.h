// Finds the names of repositories that differ from a given one only in letter case.
//
// The search walks the sorted keys of the meta partition like a trie, with about two seeks for each letter. It needs no
// index. Both functions block, and fail with kResourceExhausted if
// thousands of names begin with different spellings of this one.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::cluster {

struct OtherSpelling {
  std::string name;     // A present or former name.
  std::string present;  // The name that its repository has now.

  friend bool operator==(const OtherSpelling&, const OtherSpelling&) = default;
};

// Returns present names before former ones. It omits the repository `name` itself, and repositories
// whose deletion has begun.
Result<std::vector<OtherSpelling>> FindOtherSpellings(const txn::Snapshot& meta,
                                                      const std::string& name);

// Fails with kPermissionDenied if another spelling exists, without naming it. Otherwise a
// serializable transaction conflicts with each creation or rename that adds one.
Status CheckNoOtherSpelling(txn::Transaction& transaction, const std::string& name);

}  // namespace quorate::cluster
