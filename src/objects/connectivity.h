// What a caller asks of ObjectStore::CheckConnectivity().
//
// The check is the second witness before objects, LFS files or replicas are removed, so it shares nothing with the first:
// it runs in process, uses no derived index, and verifies the hash of each commit, tag and tree that it follows.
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

// What an entry of the log is about to remove.
struct Removal {
  std::string objects{};  // Raw names, in order.
  std::set<Sha256Digest> lfs_files{};
};

struct ConnectivityRequest {
  std::vector<git::ObjectId> references{};
  std::vector<git::ObjectId>
      tips{};   // Like `references`, but those that do not exist are left out.
  Lsn as_of{};  // The entry at which the caller read both.
  Removal removal{};
  // Whether an earlier check has shown that the store has all that this object reaches. May be null.
  std::function<bool(const git::ObjectId&)> is_complete{};
  std::function<bool()> cancelled{};  // May be null.
  // With it, the check of a removal skips what that of an earlier fork of the same origin has read.
  ForkStart fork{};
};

}  // namespace quorate::objects
