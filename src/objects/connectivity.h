// This file defines the request of ObjectStore::CheckConnectivity().
//
// Before objects, LFS files or replicas are removed, this check confirms independently that the removal is safe. It is
// the "second witness", so it shares nothing with the code that planned the removal: it runs in process, uses no
// derived index, and verifies the hash of each commit, tag and tree that it follows.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "git/object/object_id.h"
#include "objects/fork_start.h"

namespace quorate::objects {

// Removal lists the objects and LFS files that a log entry is about to remove.
struct Removal {
  std::string objects{};  // The raw object ids, sorted and concatenated.
  std::set<Sha256Digest> lfs_files{};
};

struct ConnectivityRequest {
  std::vector<git::ObjectId> references{};
  // Further starting points, such as former values of references. Unlike `references`, they need not exist.
  std::vector<git::ObjectId> tips{};
  // The log entry at which the caller read `references` and `tips`. A drop after it turns kCorruption into kUnavailable.
  Lsn as_of{};
  Removal removal{};  // If it is empty, the check only looks for missing objects.
  // Returns whether an earlier check has shown that the store has every object that the given one reaches. May be null.
  std::function<bool(const git::ObjectId&)> is_complete{};
  std::function<bool()> cancelled{};  // May be null.
  // If `fork` is set, the check of a removal skips the objects that the check of an earlier fork of the same origin has
  // read.
  ForkStart fork{};
};

}  // namespace quorate::objects
