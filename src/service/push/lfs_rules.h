// The rules of a push that depend on LFS files and locks: pushRule.lfs and pushRule.locks.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object_id.h"
#include "git/protocol/push_request.h"
#include "git/rules/push_rules.h"
#include "objects/object_store.h"
#include "txn/lfs_locks.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::service {

// The keys by which a push was validated. Its commit conflicts if one has changed, so it cannot miss a pruned file or a
// new lock.
class LfsReads {
 public:
  // `prefix` is a constant with which the key begins. It stands for all its keys once there are very many.
  void Add(std::string_view prefix, std::string key);
  // The push was not checked for missing files, because the snapshot has never had one.
  void AssumeNoFiles() { assumes_no_files_ = true; }

  // `is_tentative`: the snapshot may lack entries that were committed before the push began.
  Status Declare(txn::Transaction& transaction, bool is_tentative) const;

 private:
  std::set<std::string> keys_;
  std::size_t bytes_ = 0;
  std::set<std::string_view> prefixes_;
  bool assumes_no_files_ = false;
};

// Validates one push in one snapshot. Used by one thread; blocks.
class LfsRules {
 public:
  using IsOwner = std::function<bool(const txn::LfsLockOwner& owner)>;

  // The arguments outlive it. Without `is_owner` it allows everything.
  LfsRules(const txn::Snapshot& snapshot, const IsOwner& is_owner)
      : snapshot_(snapshot), is_owner_(is_owner) {}

  // Looks for missing files among the new objects. Returns the checks that are left for git::PushRuleValidator, which knows
  // the paths. They refer to this object.
  Result<git::PushRuleValidator::FileChecks> Begin(const git::PushRules& rules,
                                                   const git::PushRequest& request,
                                                   objects::PackReceiver& receiver);

  // After the validator has refused the push: the reason for Git's report, or "" if files are not missing.
  std::string_view refusal() const;
  LfsReads TakeReads() { return std::move(reads_); }

 private:
  Status CheckBlob(objects::PackReceiver& receiver, const git::ObjectId& blob);
  Result<std::string> FaultOfPointer(const git::LfsPointer& pointer);
  Result<std::string> FaultOfChange(std::string_view path);

  const txn::Snapshot& snapshot_;
  const IsOwner& is_owner_;
  std::map<git::ObjectId, std::string> faults_;  // Of some pointers, by their blob.
  bool lacks_files_ = false;
  LfsReads reads_;
};

}  // namespace quorate::service
