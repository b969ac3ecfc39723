// LocalLog: a LogManager without Raft. One synced write commits; this node alone decides.
//
// It is the baseline for measurements of Raft, and the simplest log for the transaction manager.
// Each Start() takes the next term, beginning with kBootstrapPosition.term + 1.
//
// Entries appended in one burst of tasks form one request to the store. Requests are pipelined.
// After a restart every stored entry counts as committed. The log first syncs the no-op of the new
// term, and with it all earlier entries. Then it delivers the stored entries in pieces, as the
// state machine applies them, and then the no-op.
//
// It writes the records that raft::Replica reads, so a partition can change from one to the other
// at any start. It refuses a group with other members, because they would not receive its entries.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/thread_annotations.h"
#include "env/strand.h"
#include "log/log_manager.h"
#include "log/log_store.h"

namespace quorate::log {

struct LocalLogOptions {
  // Append() refuses more than this. It accepts a single larger entry if nothing else is
  // uncommitted.
  std::size_t uncommitted_bytes_max = 64 << 20;
  // Stored entries are delivered in pieces of about this size.
  std::size_t delivery_bytes_max = 4 << 20;
};

class LocalLog final : public LogManager {
 public:
  // `strand` and `store` outlive it. Make every call on `strand`. REQUIRES: the partition was
  // bootstrapped with this replica as its only member.
  LocalLog(StorageId storage_id, env::Strand& strand, LogStore& store, LocalLogOptions options);
  ~LocalLog() override;

  LocalLog(const LocalLog&) = delete;
  LocalLog& operator=(const LocalLog&) = delete;

  Status Start(StateMachine& machine, const StoredLog& stored, Position applied) override;
  Result<Position> Append(std::string data) override;
  void Applied(Lsn lsn) override;
  void ReadBarrier(ReadDone done) override;
  std::optional<Lsn> DeliverKnown(Position answered) override;
  bool CommitsAlone() const override { return alone_.load(); }
  void Compact(Lsn lsn) override;
  void Resign() override;
  LogStatus status() const override;
  void Stop(Callback<> done) override;

 private:
  using Entries = std::vector<consensus::Entry>;

  void SaveConfState() QUORATE_REQUIRES(strand_);
  void Take(std::string data) QUORATE_REQUIRES(strand_);
  void PostFlush() QUORATE_REQUIRES(strand_);
  void Flush();
  void OnPersisted();
  void OnNoOpPersisted() QUORATE_REQUIRES(strand_);
  void PostDeliverStored() QUORATE_REQUIRES(strand_);
  void DeliverStored();
  void BeginToLead() QUORATE_REQUIRES(strand_);
  void Deliver(Entries entries) QUORATE_REQUIRES(strand_);
  void Fence(const Error& error) QUORATE_REQUIRES(strand_);
  void FinishStopIfIdle() QUORATE_REQUIRES(strand_);
  template <class Method>
  Callback<> Bound(Method method);

  enum class State : std::uint8_t { kNew, kRecovering, kLeading, kStopping, kStopped, kFenced };

  const StorageId storage_id_;
  env::Strand& strand_;
  LogStore& store_;
  const LocalLogOptions options_;
  const std::shared_ptr<const bool>
      alive_;  // Tasks hold it weakly, and do nothing once it is gone.

  StateMachine* machine_ QUORATE_GUARDED_BY(strand_) = nullptr;
  State state_ QUORATE_GUARDED_BY(strand_) = State::kNew;
  ReplicaId replica_ QUORATE_GUARDED_BY(strand_);
  std::string conf_state_ QUORATE_GUARDED_BY(strand_);  // Encoded. Never changes here.
  Lsn conf_saved_ QUORATE_GUARDED_BY(strand_);          // conf_state_ is stored as of this entry.
  Term term_ QUORATE_GUARDED_BY(strand_);
  Lsn truncated_ QUORATE_GUARDED_BY(strand_);
  Lsn no_op_ QUORATE_GUARDED_BY(strand_);  // Of this term, directly after the log of Start().
  Lsn last_ QUORATE_GUARDED_BY(strand_);
  Lsn durable_ QUORATE_GUARDED_BY(strand_);
  Lsn delivered_ QUORATE_GUARDED_BY(strand_);
  Lsn applied_ QUORATE_GUARDED_BY(strand_);

  Entries gathered_ QUORATE_GUARDED_BY(strand_);  // For the next request.
  bool flush_posted_ QUORATE_GUARDED_BY(strand_) = false;
  std::deque<Entries> in_flight_ QUORATE_GUARDED_BY(strand_);  // One for each request, in order.
  std::size_t uncommitted_bytes_ QUORATE_GUARDED_BY(strand_) = 0;  // Of gathered_ and in_flight_.
  bool led_ QUORATE_GUARDED_BY(strand_) = false;                   // OnLeading() was called.
  std::atomic<bool> alone_{false};  // Written on the strand: leads and runs.
  bool resigned_ QUORATE_GUARDED_BY(strand_) = false;
  bool no_op_durable_ QUORATE_GUARDED_BY(strand_) = false;
  Callback<> stopped_ QUORATE_GUARDED_BY(strand_);
};

}  // namespace quorate::log
