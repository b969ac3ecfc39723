// PushValidator: decides which commands of a push are allowed. It checks the names of the references,
// the objects that they will point at, and the repository's settings. It also decides where HEAD
// points afterwards. It does not compare old values: the transaction does that when it commits.
//
// Used by one thread. Blocks on reads of the store.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "git/config/repository_settings.h"
#include "git/protocol/push_request.h"
#include "objects/object_store.h"
#include "service/push/commit_rules.h"
#include "service/push/lfs_rules.h"
#include "service/push/protections.h"
#include "txn/snapshot.h"

namespace quorate::service {

// Quorate's own references. Clients cannot write them.
inline constexpr std::string_view kReservedRefPrefix = "refs/quorate/";

class PushValidator {
 public:
  struct Verdict {
    std::string refusal{};                  // Empty: the command is allowed.
    bool needless = false;                  // Allowed, but there is nothing to do.
    std::optional<git::ObjectId> peeled{};  // What an annotated tag finally points at.
  };
  struct HeadMove {
    std::string branch;
    bool replaces = false;  // The push deletes the branch that HEAD points at.
  };

  // Whether the one who pushes is among these users and groups.
  using IsAmong = std::function<bool(const git::RefProtection::Holders& holders)>;
  // The URL from which a mirror pulls this reference of this repository, or an empty one. Null: there is no mirror.
  using FindSource = std::function<std::string(std::string_view repository, std::string_view ref)>;

  // All arguments outlive the validator. `receiver` holds the pack; null if the push has none.
  PushValidator(cluster::Repository& repository, const txn::Snapshot& snapshot,
                objects::PackReceiver* receiver, const git::PushRequest& request,
                const IsAmong& is_among, const LfsRules::Caller& lfs_caller,
                const FindSource& find_source, const access::AccessTable* table,
                access::InheritedRules inherited)
      : repository_(repository),
        snapshot_(snapshot),
        receiver_(receiver),
        request_(request),
        is_among_(is_among),
        find_source_(find_source),
        table_(table),
        inherited_(std::move(inherited)),
        lfs_(repository, snapshot, lfs_caller) {}

  // Validates all commands. Call it once, before the functions below. Fails if the repository is gone
  // or damaged.
  Status Run(bool may_move_head, std::chrono::microseconds now);

  // The repository's settings in the snapshot.
  const git::RepositorySettings& settings() const { return *settings_; }
  // In the order of the commands.
  const std::vector<Verdict>& verdicts() const { return verdicts_; }
  // HEAD in the snapshot, and where it moves, if it does.
  const txn::RefValue& head() const { return head_; }
  const std::optional<HeadMove>& head_move() const { return head_move_; }
  // HEAD stays, because there are branches. But they may have been deleted since, and then it would move.
  bool may_lack_branches() const { return may_lack_branches_; }
  // The commands hide no protected reference only while these stay unchanged: absent references, and perhaps HEAD.
  const std::vector<std::string>& read_refs() const { return read_refs_; }
  LfsReads TakeLfsReads() { return lfs_.TakeReads(); }
  const std::string& messages() const { return messages_; }  // For side band 2.

 private:
  Result<std::string> Validate(const git::PushCommand& command, Verdict& verdict);
  std::string ValidateName(const git::PushCommand& command);
  Result<std::string> ValidateTarget(const git::PushCommand& command, Verdict& verdict);
  Status ValidateCommits();
  Result<std::string> ValidateByRules(const git::PushCommand& command);
  Result<std::string> ValidateByProtection(const git::PushCommand& command);
  Result<bool> WillHave(const std::string& ref);
  Status ValidateNamesOfHead();
  Status WarnOfOlderBranch(const git::PushCommand& command);
  Result<std::string> ValidateBySettings(const git::PushCommand& command);
  Status ValidateAll(bool deletions);
  std::optional<std::string> ChooseBranch() const;
  bool DeletesHead() const;
  Result<bool> HasNoDefaultBranch() const;
  Result<bool> CorrectsGuess(std::string_view branch, std::chrono::microseconds now) const;

  const cluster::Repository& repository_;
  const txn::Snapshot& snapshot_;
  objects::PackReceiver* const receiver_;
  const git::PushRequest& request_;
  const IsAmong& is_among_;
  const FindSource& find_source_;
  const access::AccessTable* const table_;  // It has the keys of signers. May be null.
  const access::InheritedRules inherited_;

  LfsRules lfs_;
  git::SharedSettings settings_;
  std::optional<Protections> protections_;
  std::set<std::string_view> pushed_refs_;  // Filled at its first use.
  std::vector<std::string> read_refs_;
  std::optional<CommitRules> rules_;
  bool commits_allowed_ = true;
  txn::RefValue head_;
  // What deletions treat as the current branch. Empty if HEAD is detached, or can move to another
  // branch of this push.
  std::string protected_branch_;
  std::vector<Verdict> verdicts_;
  std::optional<HeadMove> head_move_;
  bool may_lack_branches_ = false;
  std::string messages_;
};

}  // namespace quorate::service
