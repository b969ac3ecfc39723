// A log in the hands of a test: it commits, loses and replaces entries when told to, as a group of
// replicas would. Keeps nothing on disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "log/log_manager.h"
#include "txn/testing/log_mode.h"

namespace quorate::txn {

// All calls on the partition's strand.
class ScriptedLog final : public log::LogManager {
 public:
  explicit ScriptedLog(env::Strand& strand) : strand_(strand) {}

  Status Start(log::StateMachine& machine, const log::StoredLog& stored, Position applied) override;
  Result<Position> Append(std::string data) override;
  void Applied(Lsn lsn) override;
  void ReadBarrier(ReadDone done) override;
  std::optional<Lsn> DeliverKnown(Position answered) override {
    return committed_ >= answered.lsn ? std::optional(committed_) : std::nullopt;
  }
  bool CommitsAlone() const override { return false; }
  void Compact(Lsn lsn) override { compacted_ = lsn; }
  void Resign() override { resigned_ = true; }
  log::LogStatus status() const override;
  void Stop(Callback<> done) override;

  // Becomes leader in a new term; its no-op is committed at once.
  void Lead();
  // Somebody else leads. What is not committed stays, until Replace() or Commit().
  void Depose();
  // The next `count` entries are committed.
  void Commit(std::size_t count);
  // A new leader's no-op (or `data`) takes the place of the first entry that is not committed, and
  // all behind it are gone.
  void Replace(std::string data);
  // A change to these voters is committed. It takes effect when it is applied.
  void Reconfigure(std::vector<ReplicaId> voters);
  void Fence(const Error& reason) { machine_->OnFenced(reason); }
  // What status() reports besides.
  void SetMembers(ReplicaId leader, std::vector<ReplicaId> voters) {
    leader_ = leader;
    voters_ = std::move(voters);
  }
  // Append() has space for so many that are not committed.
  void LimitUncommitted(std::size_t count) { uncommitted_max_ = count; }
  // Calls of Append() that found no space.
  int without_space() const { return without_space_; }
  // Nobody hears of this leader, so read barriers wait; until ReleaseReads().
  void HoldReads() { holds_reads_ = true; }
  void ReleaseReads();
  // As on a follower that lags: read barriers name an entry that was not delivered.
  void Lag() { lags_ = true; }

  std::size_t uncommitted() const { return tail_.size(); }
  // Everything that was committed since the beginning.
  const std::vector<consensus::Entry>& delivered() const { return delivered_; }
  Lsn compacted() const { return compacted_; }
  Lsn applied() const { return applied_; }
  bool resigned() const { return resigned_; }

 private:
  void Deliver(consensus::Entry entry);
  void AnswerRead(ReadDone done, Lsn lsn);

  env::Strand& strand_;
  log::StateMachine* machine_ = nullptr;
  std::deque<consensus::Entry> tail_;  // Not committed.
  std::vector<consensus::Entry> delivered_;
  Lsn committed_;
  Lsn applied_;
  Lsn compacted_;
  Term term_{1};
  ReplicaId leader_;
  std::vector<ReplicaId> voters_;
  std::optional<std::pair<Lsn, std::vector<ReplicaId>>> next_voters_;
  bool leading_ = false;
  bool stopped_ = false;
  bool resigned_ = false;
  bool holds_reads_ = false;
  bool lags_ = false;
  std::size_t uncommitted_max_ = SIZE_MAX;
  int without_space_ = 0;
  std::vector<std::pair<ReadDone, Lsn>> held_reads_;  // With what was committed when they came.
};

class ScriptedMode final : public LogMode {
 public:
  std::string_view name() const override { return "scripted"; }
  Status Bootstrap(const LogModeParts& parts) override;
  std::unique_ptr<log::LogManager> Open(const LogModeParts& parts) override;

  // Of the last Open(). Runs `act` on the partition's strand, with what follows.
  ScriptedLog& log() { return *log_; }

 private:
  ScriptedLog* log_ = nullptr;
};

}  // namespace quorate::txn
