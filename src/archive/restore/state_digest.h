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
  // The digest of the references, including HEAD.
  std::string refs{};
  std::string config{};
  // The digest of the LFS files and locks.
  std::string lfs{};
};

// Returns the digest of the state after the entry `at`. Blocks. REQUIRES: `snapshot` contains that
// entry.
Result<StateDigest> DigestOfState(const txn::Snapshot& snapshot, RepositoryId repository, Lsn at);
// Returns the digest of a repository that was just restored. LFS files that the restore has left
// out count as present.
Result<StateDigest> DigestOfRestored(const txn::Snapshot& snapshot, RepositoryId repository);

// Fails with kCorruption if the digests differ. The message names the part that differs.
Status CompareStates(const StateDigest& restored, const StateDigest& live, Lsn at);

}  // namespace quorate::archive
