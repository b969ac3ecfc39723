#include "service/push/lfs_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/config/lfs_config.h"
#include "service/lfs/locks.h"
#include "service/push/pushed_attributes.h"
#include "txn/lfs_records.h"

namespace quorate::service {
namespace {

constexpr std::string_view kMissingFilesHint =
    "hint: get the files with `git lfs fetch --all OLD_REMOTE` if this clone lacks them, and send "
    "them with `git lfs push --all REMOTE`\n"
    "hint: if another server keeps them, name it in .lfsconfig. If they are lost, an administrator "
    "of the repository can set pushRule.lfs to false\n";

git::FindTree FinderIn(objects::PackReceiver& receiver) {
  return [&receiver](const git::ObjectId& id) { return receiver.Find(id); };
}

}  // namespace

void LfsReads::Add(std::string_view prefix, std::string key) {
  constexpr std::size_t kKeyBytesMax = 8 << 20;  // The keys travel to the leader.
  const std::size_t size = key.size();
  if (bytes_ + size > kKeyBytesMax) {
    prefixes_.insert(prefix);
  } else if (keys_.insert(std::move(key)).second) {
    bytes_ += size;
  }
}

Status LfsReads::Declare(txn::Transaction& transaction, bool is_tentative) const {
  for (const std::string& key : keys_) {
    QUORATE_TRY(transaction.DeclareKeyRead(key));
  }
  for (const std::string_view prefix : prefixes_) {
    QUORATE_TRY(transaction.DeclareKeyPrefixRead(prefix));
  }
  // A first file that arrives during the push does not concern it. One that was committed before does.
  return assumes_no_files_ && is_tentative ? transaction.DeclareKeyPrefixRead(txn::kLfsFilePrefix)
                                           : Ok();
}

git::PushRuleValidator::FileChecks LfsRules::LockChecks(const git::PushRules& rules) {
  git::PushRuleValidator::FileChecks checks;
  if (caller_.is_lock_owner && rules.lfs_locks) {
    checks.fault_of_change = [this](std::string_view path) { return FaultOfChange(path); };
  }
  return checks;
}

Result<std::string> LfsRules::FindMissingFiles(const git::PushRules& rules,
                                               const git::PushRequest& request,
                                               objects::PackReceiver& receiver) {
  if (!caller_.is_other_store || !rules.lfs_files || request.is_import) {
    return std::string();
  }
  QUORATE_TRY(
      receiver.ForEachLfsPointer([&](const git::LfsPointer& pointer, const git::ObjectId& blob) {
        return NotePointer(receiver, pointer, blob);
      }));
  if (unmatched_.empty()) {
    return std::string();
  }
  const Tips tips = QUORATE_TRY(SortTips(request, receiver));
  // Clients may set the attribute outside of the repository. In a repository without LFS files, a pointer without the
  // attribute is probably test data.
  const bool at_any_path = QUORATE_TRY(snapshot_.HasHadLfsFiles());
  if (!at_any_path) {
    reads_.AssumeNoFiles();
  }
  std::string faults = QUORATE_TRY(FindFaultsAtPaths(tips.here, at_any_path, receiver));
  // A pointer that no tip reaches would not be new at the next push.
  if (faults.empty() && at_any_path && !tips.uses_other_store) {
    const auto& [blob, pointer] = *unmatched_.begin();
    const std::string fault = QUORATE_TRY(FaultOfPointer(pointer));
    faults = fmt::format("error: {}: the file {}\n", blob.ToHex().substr(0, 10), fault);
  }
  return lacks_files_ ? faults + std::string(kMissingFilesHint) : faults;
}

Status LfsRules::NotePointer(objects::PackReceiver& receiver, const git::LfsPointer& pointer,
                             const git::ObjectId& blob) {
  // Clients neither send nor request an empty file.
  if (pointer.size == 0 || !QUORATE_TRY(receiver.SizeIfNew(blob))) {
    return Ok();
  }
  reads_.Add(txn::kLfsFilePrefix, txn::LfsFileKey(pointer.id));
  const std::optional<txn::LfsFile> file = QUORATE_TRY(txn::FindLfsFile(snapshot_, pointer.id));
  if (!file || file->size != pointer.size) {
    unmatched_.emplace(blob, pointer);
  }
  return Ok();
}

Result<bool> LfsRules::NamesOtherStore(objects::PackReceiver& receiver, const git::ObjectId& tip) {
  const std::vector<std::string> urls = QUORATE_TRY(git::FindLfsUrls(FinderIn(receiver), tip));
  return std::ranges::any_of(urls, [this](const std::string& url) {
    return caller_.is_other_store(repository_.name(), url);
  });
}

// The client sends the files of a whole history to the store of its tip. Tags may be older than .lfsconfig, so they
// follow the branches of the push if all of those name another store.
Result<LfsRules::Tips> LfsRules::SortTips(const git::PushRequest& request,
                                          objects::PackReceiver& receiver) {
  Tips tips;
  bool has_branch_here = false;
  bool has_branch_elsewhere = false;
  for (const git::PushCommand& command : request.commands) {
    if (command.deletes()) {
      continue;
    }
    const bool is_branch = command.ref.starts_with("refs/heads/");
    if (QUORATE_TRY(NamesOtherStore(receiver, command.new_id))) {
      tips.uses_other_store = true;
      has_branch_elsewhere = has_branch_elsewhere || is_branch;
    } else {
      tips.here.push_back(command.new_id);
      has_branch_here = has_branch_here || is_branch;
    }
  }
  if (has_branch_elsewhere && !has_branch_here) {
    tips.here.clear();
  }
  return tips;
}

// The attributes of the tip count too, because .gitattributes is often committed after the first pointers.
Result<std::string> LfsRules::FindFaultsAtPaths(const std::vector<git::ObjectId>& tips,
                                                bool at_any_path, objects::PackReceiver& receiver) {
  const git::PushRules none;
  git::PushRuleValidator validator(
      none, {.find = FinderIn(receiver),
             .new_size = [&receiver](const git::ObjectId& id) { return receiver.SizeIfNew(id); }});
  PushedAttributes attributes(repository_.objects(), receiver);
  git::ObjectId tip;
  const auto fault_of = [&](const git::ObjectId& top, std::string_view path,
                            const git::ObjectId& blob) -> Result<std::string> {
    const auto pointer = unmatched_.find(blob);
    const bool needs_file =
        pointer != unmatched_.end() && (at_any_path || QUORATE_TRY(attributes.IsLfs(tip, path)) ||
                                        QUORATE_TRY(attributes.IsLfs(top, path)));
    return needs_file ? FaultOfPointer(pointer->second) : std::string();
  };
  validator.CheckFilesWith({.fault_of_content = fault_of});
  for (const git::ObjectId& next : tips) {
    tip = next;
    QUORATE_TRY(validator.Allows(tip));
  }
  return validator.lines();
}

Result<std::string> LfsRules::FaultOfPointer(const git::LfsPointer& pointer) {
  const std::optional<txn::LfsFile> file = QUORATE_TRY(txn::FindLfsFile(snapshot_, pointer.id));
  if (!file) {
    lacks_files_ = true;
    return fmt::format("points to the LFS file {}, which the repository does not have",
                       pointer.id.ToHex());
  }
  return fmt::format("gives {} bytes for the LFS file {}, which has {}", pointer.size,
                     pointer.id.ToHex(), file->size);
}

Result<std::string> LfsRules::FaultOfChange(std::string_view path) {
  if (path.size() > txn::kLfsLockPathBytesMax) {
    return std::string();
  }
  reads_.Add(txn::kLfsLockPrefix, txn::LfsLockKey(path));
  const std::optional<txn::LfsLock> lock = QUORATE_TRY(txn::FindLfsLock(snapshot_, path));
  return !lock || caller_.is_lock_owner(lock->owner)
             ? std::string()
             : fmt::format("is locked by {}", NameOf(lock->owner));
}

std::string_view LfsRules::refusal() const {
  return lacks_files_ ? "LFS files are missing; send them with `git lfs push --all REMOTE`" : "";
}

}  // namespace quorate::service
