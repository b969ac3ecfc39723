// Push: the part of a push that needs no network. It checks the pack, stages the commands that
// PushValidator allows, and turns the outcome into Git's report.
//
// Used by one thread at a time. Calls marked "blocks" belong on the `git` pool. Destroying it drops
// a pack that was not committed, and blocks too.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/access_table.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "git/protocol/push_report.h"
#include "git/protocol/push_request.h"
#include "hooks/scripts.h"
#include "objects/object_store.h"
#include "objects/quarantine_reader.h"
#include "service/push/lfs_rules.h"
#include "service/push/push_gate.h"
#include "service/push/push_validator.h"
#include "service/quota_guard.h"
#include "txn/transaction.h"

namespace quorate::service {

class Push {
 public:
  // Holds `repository` until it is destroyed. `transaction` is the transaction id, 16 raw bytes.
  Push(std::shared_ptr<cluster::Repository> repository, git::PushRequest request,
       std::string transaction, txn::NamedBy named_by);
  ~Push() { DropPack(); }
  Push(const Push&) = delete;
  Push& operator=(const Push&) = delete;

  const git::PushRequest& request() const { return request_; }
  const std::string& transaction() const { return transaction_; }

  // Before the pack: objects::PackReceiver::BuildOn(). REQUIRES: each command expects an old value that reaches all pending
  // objects.
  void BuildOn(objects::PackReceiver::FindPending pending) { pending_ = std::move(pending); }
  // Blocks. Takes the next bytes of the pack. After an error it ignores them. REQUIRES: the request
  // expects a pack.
  void WritePack(std::string_view bytes);
  // Blocks. Checks the pack after its last byte.
  void FinishPack();
  // Any thread, also during other calls. Those end soon, and the pack is refused.
  void CancelPack() { cancel_.request_stop(); }
  // The pack was refused, and with it every command. The report has the reason.
  bool unpack_failed() const { return !unpack_error_.empty(); }
  // Why, if the pack is not to blame.
  const std::optional<Error>& failure() const { return failure_; }
  // Null if no pack has begun.
  objects::PackReceiver* receiver() const { return receiver_.get(); }
  // After FinishPack(). REQUIRES: BuildOn() was called, and the pack was not refused.
  Result<std::vector<std::pair<git::ObjectId, git::Object>>> CopyObjects();
  // Any thread, also during other calls. Returns the progress lines that are new since the last
  // call.
  std::string TakeProgress();

  struct Pusher {
    std::string actor;
    PushValidator::IsAmong is_among;  // Who that is, for the repository's rules.
    LfsRules::Caller lfs{};
    // Asks the scripts of the server; null if there are none.
    std::function<Result<hooks::Scripts::Verdict>(const hooks::Scripts::Push&)> scripts = nullptr;
    bool is_tentative = false;  // Others may know of newer commits than this node.
    PushGate* gate = nullptr;   // It has allowed the push, and it alone moves HEAD.
    PushValidator::FindSource find_source = nullptr;
    const access::AccessTable* table = nullptr;  // It has the rules of prefixes.
    std::chrono::microseconds now{};             // Since 1970.
    std::vector<std::string> refs{};             // access::Caller::refs
  };

  // These three block, and are for a push that a gate validates. Lets others read the pack; null if there is none.
  Result<std::shared_ptr<objects::QuarantineReader>> OpenQuarantine(env::FileSystem& files);
  void CloseQuarantine();
  // Validates the commands and asks the scripts, which Stage() then does not ask again. Returns whether a command is left.
  Result<bool> ValidateAhead(const Pusher& pusher);
  // Shows what the gate has said, and refuses all commands unless it allows them.
  void TakeAnswer(const PushGate::Answer& answer);
  // The commands that the commit has carried out.
  std::vector<git::PushCommand> Moves() const;

  // Blocks. Begins the transaction, validates the commands and stages the allowed ones. Returns
  // nothing if no command is left to commit. After an error nothing was done. After a conflict it may be called
  // again, with the same pack and the same verdict of the scripts.
  Result<std::optional<txn::Transaction>> Stage(const Pusher& pusher);

  // Blocks. Stages the first references of a new repository that has their objects already, or in the pack, and applies no
  // rules. `peeled` is in the order of the commands. kPermissionDenied: a script refuses one of them.
  // A command for HEAD is only shown to the scripts.
  Status StageCopy(txn::Transaction& transaction, std::vector<std::optional<git::ObjectId>> peeled,
                   const Pusher& pusher);

  // After a tentative Stage(): the commit compares all that this push depends on with the newest state.
  bool is_checked_by_commit() const { return checked_by_commit_; }

  // The commit succeeded. Single references may still have lost a race.
  void OnCommitted(const txn::CommitOutcome& outcome);
  // The commit failed with kConflict, or with another error that promises that nothing was done.
  void OnNothingDone(const Error& error);

  // A conflict that the same push may not have if it begins again with newer values.
  bool lost_race() const { return lost_race_; }

  // Blocks. An earlier attempt committed the transaction with this id. Reports each command that it
  // carried out as done, and refuses the others: the id may have been used for a different push.
  // Drops the pack.
  Status AnswerAsBefore(const txn::Snapshot& snapshot, const txn::CommittedTransaction& before);
  bool repeated() const { return repeated_; }

  // Refuses every command for the same reason. REQUIRES: nothing is staged.
  void RefuseAll(const Error& error);

  git::PushReport Report() const;
  // Warnings and errors for side band 2, worded like Git's.
  const std::string& messages() const { return messages_; }
  // Why no change was staged, although the client asked for one. Nothing if a change was staged, or
  // if there was nothing to do.
  std::optional<Error> ReasonOfAbort() const;
  // For the metrics: committed, partial, refused, conflict, unpack_error, repeated.
  std::string_view OutcomeName() const;
  // Neither this push nor an earlier attempt of it committed a change.
  bool changed_nothing() const { return !committed_ && !repeated_; }
  // HasOnlyLfsFiles() held when the push was validated.
  bool found_only_lfs_files() const { return found_only_lfs_files_; }

 private:
  struct Command {
    std::string refusal;  // Empty: not refused so far.
    bool staged = false;
    bool conflicted = false;
  };

  Status BeginPack();
  void DropPack();
  Status TakeBack();
  Status CheckInputSize(std::size_t more);
  Status StagePack(txn::Transaction& transaction);
  Result<bool> HasNewObjects();
  void AddProgress(std::string_view line);
  Status Validate(const txn::Snapshot& snapshot, const Pusher& pusher);
  Status AskScripts(const txn::Snapshot& snapshot, const Pusher& pusher);
  void KeepDefaultBranch();
  Status CheckPackAgain();
  Status ValidateFirst(txn::Transaction& transaction, const Pusher& pusher);
  Status ValidateAgain(txn::Transaction& transaction, const Pusher& pusher);
  Status DeclareUnknownValues(txn::Transaction& transaction);
  Status StageRefs(txn::Transaction& transaction);
  Status StageHead(txn::Transaction& transaction, const PushValidator::HeadMove& move) const;
  Status StageOne(txn::Transaction& transaction, std::size_t index);
  void RefuseConflict(std::size_t index, const txn::Conflict& conflict);
  void RefuseRest(std::string_view reason);

  const std::shared_ptr<cluster::Repository> repository_;
  const git::PushRequest request_;
  const std::string transaction_;
  const txn::NamedBy named_by_;
  std::stop_source cancel_;
  objects::PackReceiver::FindPending pending_;
  std::unique_ptr<objects::PackReceiver> receiver_;
  std::unique_ptr<objects::QuarantinedPack> pack_;
  std::shared_ptr<objects::QuarantineReader> quarantine_;
  bool is_validated_ = false;
  Lsn newest_drop_;                    // Of the store, when the check of the pack began.
  git::FsckRules fsck_rules_;          // By which it is checked.
  std::uint64_t input_bytes_ = 0;      // Bytes of the pack that have arrived.
  std::uint64_t input_bytes_max_ = 0;  // receive.maxInputSize; 0: no limit.
  QuotaGuard quota_;
  std::string unpack_error_;
  bool may_retry_ = false;  // The cause of unpack_error_ may be temporary.
  std::optional<Error> failure_;
  Mutex progress_mutex_;
  std::string progress_ QUORATE_GUARDED_BY(progress_mutex_);
  std::string messages_;
  std::size_t messages_before_staging_ = 0;

  txn::RefValue head_;                                // PushValidator::head()
  std::optional<PushValidator::HeadMove> head_move_;  // PushValidator::head_move()
  std::vector<Command> commands_;                     // In the order of request_.commands.
  std::vector<std::optional<git::ObjectId>> peeled_;  // In the same order.
  std::vector<std::size_t> staged_;  // Indices of commands, in the order of StageRef().
  bool may_lack_branches_ = false;   // PushValidator::may_lack_branches()
  LfsReads lfs_reads_;
  std::vector<std::string> read_refs_;  // PushValidator::read_refs()
  bool checked_by_commit_ = false;
  bool found_only_lfs_files_ = false;
  bool committed_ = false;
  bool repeated_ = false;
  bool lost_race_ = false;
};

}  // namespace quorate::service
