// StateDigest stands for the state of a repository after one entry, so that a restored copy can be compared with a live one.
//
// Each part is the XOR of the SHA-256 of its items. A later change is undone by toggling its old and new values, so an
// earlier state needs no copy in memory. It detects accidents, not forgery.
#pragma once

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::archive {

struct StateDigest {
  std::string refs{};  // With HEAD.
  std::string config{};
  std::string lfs{};  // Files and locks.
};

// After the entry `at`. Blocks. REQUIRES: `snapshot` contains that entry.
Result<StateDigest> DigestOfState(const txn::Snapshot& snapshot, RepositoryId repository, Lsn at);
// Of a repository that was just restored. The LFS files that the restore has left out count as present.
Result<StateDigest> DigestOfRestored(const txn::Snapshot& snapshot, RepositoryId repository);

// kCorruption: the message names the part that differs.
Status CompareStates(const StateDigest& restored, const StateDigest& live, Lsn at);

}  // namespace quorate::archive
