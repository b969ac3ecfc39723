#include "service/lfs/locks.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/utf8.h"
#include "query/common/repo.h"
#include "service/authorize.h"
#include "service/commands/transact.h"

namespace quorate::service {
namespace {

// Commits `stage`, which must do nothing if an earlier attempt has done its work.
Status CommitLockChange(const Services& services, const RequestContext& context,
                        cluster::Repository& repository,
                        const std::function<Status(txn::Transaction&)>& stage) {
  // The protocol has no way to ask for an outcome, so a new leader gets a second chance to decide it.
  const auto recovers = [is_first = true](const Error& error) mutable {
    return error.code() == Code::kOutcomeUnknown && std::exchange(is_first, false);
  };
  return txn::StatusOf(Transact(services, context, Action::kWriteAny, repository, stage,
                                {.awaits_apply = false, .recovers = recovers}));
}

Result<txn::LfsLockOwner> AsLockOwner(const access::AccessTable& table,
                                      const access::Caller& caller) {
  if (caller.user.empty()) {
    return txn::LfsLockOwner();
  }
  const std::optional<access::User> user = table.FindUser(caller.user);
  if (!user) {
    return Error(Code::kUnauthenticated, "there is no user " + caller.user);
  }
  return txn::LfsLockOwner{.user = caller.user, .created_unix_micros = user->created_unix_micros};
}

// If a node passes the request on twice, the second replica recognizes the lock of the first.
std::uint64_t NewLockId(const RequestContext& context, cluster::Repository& repository) {
  const std::string unique =
      context.forwarded_transaction.value_or(repository.transactions().NewTransactionId().bytes);
  return ReadBigEndian64(Sha256(unique).view());
}

Status CheckMayUnlock(const access::AccessTable& table, const RequestContext& context,
                      const std::string& repository, const txn::LfsLock& lock, bool force) {
  if (IsLockOwner(table, context.caller, lock.owner)) {
    return Ok();
  }
  const Status administers = Authorize(table, context, Action::kMaintain, repository);
  if (force && administers) {
    return Ok();
  }
  return Error(Code::kPermissionDenied,
               fmt::format("{} is locked by {}{}; an administrator of {} can unlock it{}",
                           VisibleText(lock.path),
                           lock.owner.user == context.caller.user ? "a former user " : "",
                           NameOf(lock.owner), repository,
                           force ? ", but " + administers.error().message() : " with --force"));
}

void RememberLockPath(const Services& services, const txn::LfsLock& lock) {
  services.query_caches.lock_paths.Insert(lock.id, lock.path, lock.path.size());
}

// The store has locks by path only. A scan remembers the paths around its match, for the next ids.
Result<std::optional<txn::LfsLock>> FindLockById(const Services& services,
                                                 const txn::Snapshot& snapshot,
                                                 std::string_view text) {
  constexpr std::size_t kReadAheadLocks = 20'000;
  std::optional<txn::LfsLock> found;
  const std::optional<std::string> bytes = HexDecode(text);
  if (!bytes || bytes->size() != sizeof(std::uint64_t)) {
    return found;
  }
  const std::uint64_t id = ReadBigEndian64(*bytes);
  if (const std::optional<std::string> path = services.query_caches.lock_paths.Find(id)) {
    if (auto lock = QUORATE_TRY(txn::FindLfsLock(snapshot, *path)); lock && lock->id == id) {
      return lock;
    }
  }
  std::size_t ahead = 0;
  QUORATE_TRY(txn::ForEachLfsLock(snapshot, [&](txn::LfsLock lock) {
    RememberLockPath(services, lock);
    if (!found && lock.id == id) {
      found = std::move(lock);
    }
    return !found || ++ahead < kReadAheadLocks;
  }));
  return found;
}

}  // namespace

std::string_view NameOf(const txn::LfsLockOwner& owner) {
  return owner.user.empty() ? std::string_view("anonymous") : std::string_view(owner.user);
}

std::string LockIdText(const txn::LfsLock& lock) {
  return fmt::format("{:016x}", lock.id);
}

bool IsLockOwner(const access::AccessTable& table, const access::Caller& caller,
                 const txn::LfsLockOwner& owner) {
  if (caller.user != owner.user) {
    return false;
  }
  const Result<txn::LfsLockOwner> own = AsLockOwner(table, caller);
  return own && access::IsSameCreation(own->created_unix_micros, owner.created_unix_micros);
}

Result<std::string> NormalizeLockPath(std::string_view path) {
  std::string normal;
  bool valid = !path.contains('\0');
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(rest.size(), name.size() + 1));
    valid = valid && name != "..";
    if (!name.empty() && name != ".") {
      normal.append(normal.empty() ? "" : "/").append(name);
    }
  }
  if (!valid || normal.empty()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' is not the path of a file in a repository", VisibleText(path)));
  }
  if (normal.size() > txn::kLfsLockPathBytesMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the path of a lock has at most {} bytes", txn::kLfsLockPathBytesMax));
  }
  return normal;
}

Result<LockPage> ListLocks(const Services& services, const txn::Snapshot& snapshot,
                           const LockQuery& query) {
  LockPage page;
  const auto add = [&](txn::LfsLock lock) {
    if (lock.path < query.cursor || (!query.id.empty() && query.id != LockIdText(lock))) {
      return true;
    }
    if (page.locks.size() >= std::clamp<std::size_t>(query.limit, 1, kLocksPerPageMax)) {
      page.next_cursor = std::move(lock.path);
      return false;
    }
    page.locks.push_back(std::move(lock));
    return true;
  };
  std::optional<txn::LfsLock> lock;
  if (!query.path.empty()) {
    const std::string path = QUORATE_TRY(NormalizeLockPath(query.path));
    lock = QUORATE_TRY(txn::FindLfsLock(snapshot, path));
  } else if (!query.id.empty()) {
    lock = QUORATE_TRY(FindLockById(services, snapshot, query.id));
  } else {
    QUORATE_TRY(txn::ForEachLfsLock(snapshot, add, query.cursor));
  }
  if (lock) {
    RememberLockPath(services, *lock);  // `git lfs unlock` asks by path, and then unlocks by id.
    add(*std::move(lock));
  }
  return page;
}

Result<LockOutcome> TakeLock(const Services& services, const RequestContext& context,
                             cluster::Repository& repository, std::string_view path) {
  cluster::Node& node = services.deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kWriteAny, repository.name()));
  txn::LfsLock wanted;
  wanted.path = QUORATE_TRY(NormalizeLockPath(path));
  wanted.id = NewLockId(context, repository);
  wanted.owner = QUORATE_TRY(AsLockOwner(node.access(), context.caller));
  wanted.locked_unix_micros = services.deps.clock.WallUnix() / std::chrono::microseconds(1);
  QUORATE_TRY(node.repositories().CheckWritable(repository));
  std::optional<txn::LfsLock> found;
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    found = QUORATE_TRY(txn::FindLfsLock(transaction.snapshot(), wanted.path));
    return found ? Ok() : txn::StageLfsLock(transaction, wanted);
  };
  QUORATE_TRY(CommitLockChange(services, context, repository, stage));
  RememberLockPath(services, found.value_or(wanted));
  return LockOutcome{.lock = found.value_or(wanted), .taken = !found || found->id == wanted.id};
}

Result<txn::LfsLock> RemoveLock(const Services& services, const RequestContext& context,
                                cluster::Repository& repository, const LockQuery& which,
                                bool force) {
  if (which.path.empty() && which.id.empty()) {
    return Error(Code::kInvalidArgument, "the path or id of the lock is missing");
  }
  std::optional<txn::LfsLock> chosen;
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    if (chosen) {  // A later attempt must not remove the next lock of the path.
      const auto now = QUORATE_TRY(txn::FindLfsLock(transaction.snapshot(), chosen->path));
      return now == chosen ? txn::StageLfsUnlock(transaction, *chosen) : Ok();
    }
    const LockPage page = QUORATE_TRY(ListLocks(services, transaction.snapshot(), which));
    if (page.locks.empty()) {
      return Error(Code::kNotFound,
                   fmt::format("{} has no lock {}", repository.name(),
                               which.path.empty() ? VisibleText(which.id)
                                                  : "of " + VisibleText(which.path)));
    }
    QUORATE_TRY(CheckMayUnlock(services.deps.node.access(), context, repository.name(),
                               page.locks.front(), force));
    chosen = page.locks.front();
    return txn::StageLfsUnlock(transaction, *chosen);
  };
  QUORATE_TRY(CommitLockChange(services, context, repository, stage));
  return *std::move(chosen);
}

}  // namespace quorate::service
