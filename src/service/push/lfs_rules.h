// The rules of a push that depend on LFS files and locks: pushRule.lfs and pushRule.locks.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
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
  // A pointer needed no file only because the snapshot has never had one.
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
  // Both are null if GitLab has the LFS files and locks. The rules then allow everything.
  struct Caller {
    std::function<bool(const txn::LfsLockOwner& owner)> is_lock_owner = nullptr;
    // For a URL from .lfsconfig.
    std::function<bool(const std::string& repository, const std::string& url)> is_other_store =
        nullptr;
  };

  // The arguments outlive it.
  LfsRules(cluster::Repository& repository, const txn::Snapshot& snapshot, const Caller& caller)
      : repository_(repository), snapshot_(snapshot), caller_(caller) {}

  // Returns the checks of locks for git::PushRuleValidator, which knows the paths. They refer to this object.
  git::PushRuleValidator::FileChecks LockChecks(const git::PushRules& rules);
  // Returns lines about the new pointers that need a file and lack it, or "". Reads trees only if a pointer lacks one.
  Result<std::string> FindMissingFiles(const git::PushRules& rules, const git::PushRequest& request,
                                       objects::PackReceiver& receiver);

  // After FindMissingFiles(): the reason for Git's report, or "" if files are not missing.
  std::string_view refusal() const;
  LfsReads TakeReads() { return std::move(reads_); }

 private:
  struct Tips {
    std::vector<git::ObjectId> here{};  // Clones of these ask this repository for their files.
    bool uses_other_store = false;      // The push has other tips.
  };

  Status NotePointer(objects::PackReceiver& receiver, const git::LfsPointer& pointer,
                     const git::ObjectId& blob);
  Result<bool> NamesOtherStore(objects::PackReceiver& receiver, const git::ObjectId& tip);
  Result<Tips> SortTips(const git::PushRequest& request, objects::PackReceiver& receiver);
  Result<std::string> FindFaultsAtPaths(const std::vector<git::ObjectId>& tips, bool at_any_path,
                                        objects::PackReceiver& receiver);
  Result<std::string> FaultOfPointer(const git::LfsPointer& pointer);
  Result<std::string> FaultOfChange(std::string_view path);

  cluster::Repository& repository_;
  const txn::Snapshot& snapshot_;
  const Caller& caller_;
  std::map<git::ObjectId, git::LfsPointer> unmatched_;  // New pointers without their file, by blob.
  bool lacks_files_ = false;
  LfsReads reads_;
};

}  // namespace quorate::service
