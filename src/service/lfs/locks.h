// Takes, lists and removes the locks of Git LFS. All functions but the first two block.
//
// A lock belongs to a user, whichever credential it shows. On a server without users all callers are one owner.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_table.h"
#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"
#include "txn/lfs_locks.h"
#include "txn/snapshot.h"

namespace quorate::service {

// As lists and messages show it.
std::string_view NameOf(const txn::LfsLockOwner& owner);
std::string LockIdText(const txn::LfsLock& lock);
bool IsLockOwner(const access::AccessTable& table, const access::Caller& caller,
                 const txn::LfsLockOwner& owner);

// Returns a path as Git's trees spell it: "./art//a.psd" becomes "art/a.psd". kInvalidArgument: no file can have it.
Result<std::string> NormalizeLockPath(std::string_view path);

inline constexpr std::size_t kLocksPerPageMax = 1000;

// An empty member selects all locks.
struct LockQuery {
  std::string path{};
  std::string id{};      // LockIdText()
  std::string cursor{};  // LockPage::next_cursor
  std::size_t limit = kLocksPerPageMax;
};
struct LockPage {
  std::vector<txn::LfsLock> locks{};  // In the order of the paths.
  std::string next_cursor{};          // Empty: this is the last page.
};
Result<LockPage> ListLocks(const Services& services, const txn::Snapshot& snapshot,
                           const LockQuery& query);

struct LockOutcome {
  txn::LfsLock lock{};
  bool taken = false;  // Otherwise the path had this lock before.
};
// Needs the level write.
Result<LockOutcome> TakeLock(const Services& services, const RequestContext& context,
                             cluster::Repository& repository, std::string_view path);

// Removes the lock with the path or id of `which`, and returns it. Needs the level write. The lock of another user also
// needs `force` and the level admin. kNotFound: there is no such lock.
Result<txn::LfsLock> RemoveLock(const Services& services, const RequestContext& context,
                                cluster::Repository& repository, const LockQuery& which,
                                bool force);

}  // namespace quorate::service
