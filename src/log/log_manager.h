// The interface between transactions and the log that orders them.
//
// A partition's TransactionManager verifies a transaction and appends it; the LogManager decides
// when it is committed: LocalLog after one synced write, raft::Replica when a majority of the
// configured replicas has it on disk. The TransactionManager does not depend on which of them it
// uses.
//
// Everything here happens on the partition's strand.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "consensus/entry.h"
#include "log/log_store.h"

namespace quorate::log {

// The part of a replica that the log drives.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Delivers committed entries, each exactly once since Start(), in LSN order without gaps,
  // beginning directly after the `applied` given to Start(). They include entries without data (the
  // no-op of a leader) and configuration changes, which also advance the applied LSN. The state
  // machine applies the entries and reports them with LogManager::Applied(). Further entries may
  // arrive before that. A raft::Replica bounds the unapplied entries and leaves the rest in the
  // log. A LocalLog does so only at the start.
  virtual void OnCommitted(std::vector<consensus::Entry> entries) = 0;

  // This replica leads in `term`, and its own no-op is committed at `no_op`. Transactions may be
  // appended after the no-op was applied (the term fence).
  virtual void OnLeading(Term term, Lsn no_op) = 0;

  // This replica no longer leads, or is stopping. Appended entries that OnCommitted() has not
  // delivered have an unknown outcome, until it delivers an entry with the same LSN.
  virtual void OnFollowing(Term term, ReplicaId leader) = 0;

  // The members in status() have changed. After a start this may also happen for an entry that the machine
  // had applied before, because the log stores its configuration later.
  virtual void OnReconfigured() {}

  // The replica is fenced: the engine panicked, or stored bytes are damaged. No further call
  // follows.
  virtual void OnFenced(const Error& reason) = 0;
};

struct LogStatus {
  Term term;
  bool leading = false;
  ReplicaId leader;  // 0 if unknown.
  std::vector<ReplicaId> voters;
  std::vector<ReplicaId> learners;
  Lsn first;    // Oldest entry kept.
  Lsn last;     // Newest entry, durable or not.
  Lsn durable;  // Newest entry on our disk.
  Lsn committed;
  Lsn applied;
};

class LogManager {
 public:
  using ReadDone = Callback<Result<Lsn>>;

  virtual ~LogManager() = default;

  // Starts the delivery of entries. `machine` outlives the manager; `applied` is its durable
  // applied position. `stored` is the result of LogStore::Load(); the partition's log must not have
  // changed since. Call it once. kCorruption: the stored log cannot be continued from `applied`.
  virtual Status Start(StateMachine& machine, const StoredLog& stored, Position applied) = 0;

  // Takes `data` as the next entry and returns its position at once, before anything is on disk.
  // The StateMachine learns the outcome. OnCommitted() delivers an entry with this position: it is
  // committed. OnCommitted() delivers another entry with its LSN: nothing was done. OnFollowing():
  // the outcome is not known yet.
  //   kNotLeader           not leading (or not yet past the term fence); nothing was done;
  //   kUnavailable         leadership is being handed over, or stopping; nothing was done;
  //   kResourceExhausted   the bound on uncommitted bytes was reached; nothing was done.
  virtual Result<Position> Append(std::string data) = 0;

  // The state machine has applied all entries up to `lsn`, so readers see them. They need not be
  // durable in its state, because the log is. `lsn` never decreases.
  virtual void Applied(Lsn lsn) = 0;

  // Returns an LSN that covers every entry committed before this call anywhere in the group. A
  // replica that has applied it may answer the read. kNotLeader, kUnavailable: retry, perhaps at
  // another replica.
  virtual void ReadBarrier(ReadDone done) = 0;

  // Returns an LSN that covers every entry that this replica knows to be committed. Others may know of
  // more. The state machine gets these entries without further delay. A leader has told a client that
  // the entry `answered` is committed (0: none has); nullopt if that entry is not here yet.
  virtual std::optional<Lsn> DeliverKnown(Position answered) = 0;

  // Safe from any thread after Start(). True while no other replica could commit an entry. Our
  // StateMachine has then received every entry that was acknowledged before this call, so a read
  // needs no barrier. False promises nothing.
  virtual bool CommitsAlone() const = 0;

  // The state machine no longer needs the entries up to `lsn`, so the log may drop
  // them. REQUIRES: they are applied.
  virtual void Compact(Lsn lsn) = 0;

  // The state machine is fenced and applies nothing more, so this replica should not lead. It
  // transfers leadership if another replica can take it. It continues to store entries and to vote.
  // Append() fails with kUnavailable. Permanent.
  virtual void Resign() = 0;

  virtual LogStatus status() const = 0;

  // Refuses new work. Calls `done` when no further callback will follow and everything it wrote is
  // in the store. Then the partition may be opened again.
  virtual void Stop(Callback<> done) = 0;
};

}  // namespace quorate::log
