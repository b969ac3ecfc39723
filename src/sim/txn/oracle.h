// Oracle: observes a run from outside and reports the step at which a promise was broken.
//
// Clients report their transactions, reads and answers; logs report what they append and commit.
// The oracle checks at once:
//   raft       no term has two leaders; no two replicas (or lives of one) commit different entries
//              at an LSN; entries are committed without gaps; no replica is fenced
//   reads      a read returns the model's value at its LSN. A barrier, a read, and a replica that
//              reports to be current cover everything committed or acknowledged before
//   model      a committed transaction may take its place in the log (Validate)
//   answers    acknowledged means committed, at the reported position; refused means never
//              committed; no transaction commits twice; an "unchanged" transaction would have
//              changed nothing at some point between question and answer
//   refusals   a refused transaction really lost to another one (Refusals); a change that cannot be
//              staged contradicts the snapshot
//   consumers  a consumer reads exactly the model's changes
//   graph      the whole history has a serial order (SerialGraph); checked at the end
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "sim/txn/model.h"
#include "sim/txn/observed_log.h"
#include "sim/txn/refusals.h"
#include "sim/txn/spec.h"
#include "sim/txn/trace.h"
#include "txn/changes.h"
#include "txn/transaction_manager.h"

namespace quorate::sim {

struct Violation {
  std::string checker;  // "raft", "model" ...
  std::string what;
};

// One try to commit an intent. A client that does not hear, or hears that nothing was done, tries
// again with the same transaction id.
struct Attempt {
  enum class Fate { kOpen, kCommitted, kUnchanged, kRefused, kUnknown };
  ReplicaId at;
  Lsn snapshot;
  Lsn asked{};  // The last committed entry when Commit() was called.
  std::uint64_t began = 0;
  Fate fate = Fate::kOpen;
};

struct Intent {
  std::string name;  // "c2.14": the client's fourteenth.
  std::string id;    // The transaction's, 16 bytes.
  Spec spec;
  std::deque<Attempt> attempts{};
  std::optional<Lsn> lsn{};           // Of its entry.
  std::size_t committed_attempt = 0;  // which one that was,
  std::vector<bool> refs_left_out{};  // References that the model had to leave out.
  std::uint64_t answered = 0;         // Step of the answer; 0: no client was told of the commit.

  // "c2.14#1": the name of an attempt, recorded as the actor.
  std::string ActorOf(std::size_t attempt) const;
};

class Oracle final : public LogObserver {
 public:
  struct Rules {
    bool validate_reads = true;  // False: the graph validates the transactions' reads.
  };
  explicit Oracle(const Rules& rules) : rules_(rules) {}

  // Before anything else; outlives it.
  void SetTrace(Trace& trace) { trace_ = &trace; }

  const std::optional<Violation>& violation() const { return violation_; }
  void Violate(std::string checker, std::string what);

  // --- Clients ---

  Intent& NewIntent(const std::string& client, Spec spec);
  // A transaction begins. Checks what it reads.
  std::size_t BeginAttempt(Intent& intent, ReplicaId at, const txn::Snapshot& snapshot);
  // Its snapshot alone refuses it.
  void CannotStage(Intent& intent, std::size_t attempt, const Error& error);
  // Before Commit(). Then, of the outcome:
  void Ask(Intent& intent, std::size_t attempt);
  void Answer(Intent& intent, std::size_t attempt, const Result<txn::CommitOutcome>& answer);
  // The client will not hear: its process or the other's is gone.
  void Lose(Intent& intent, std::size_t attempt);
  // The client dropped the transaction before its commit.
  void Abandon(Intent& intent, std::size_t attempt);
  // The id was reported as committed already; `found` is the snapshot's record of it.
  void Resolve(Intent& intent, const Result<std::optional<txn::CommittedTransaction>>& found);

  // Returns the LSN that a linearizable read must cover if it begins now: for a read that waits,
  // and for one that is answered at once.
  Lsn ReadFloor() const { return acknowledged_; }
  Lsn CurrentFloor() const { return model_.lsn(); }
  void CheckRead(const txn::Snapshot& snapshot, Lsn floor, const Read& read);
  // A consumer of `repository` at position `after` received these changes.
  void CheckChanges(ReplicaId at, const txn::Snapshot& snapshot, RepositoryId repository, Lsn after,
                    std::size_t count_max, const Result<std::vector<txn::CommittedChange>>& given);

  // --- At any time ---

  // A replica's whole state against the model, and against other replicas by `hash`.
  void CheckState(ReplicaId at, const txn::Snapshot& snapshot, std::uint64_t hash);

  // --- The end ---

  void CheckHistory();
  // Checks the records of all transaction ids in `snapshot`.
  void CheckTransactionIds(ReplicaId at, const txn::Snapshot& snapshot);

  const Model& model() const { return model_; }
  const std::deque<Intent>& intents() const { return intents_; }
  Lsn acknowledged() const { return acknowledged_; }  // The highest.

  struct Totals {
    std::uint64_t committed = 0;
    std::uint64_t acknowledged = 0;
    std::uint64_t unchanged = 0;
    std::uint64_t conflicts = 0;
    std::uint64_t reads = 0;
    std::uint64_t current_reads = 0;  // Of these, the reads that were answered at once.
    std::uint64_t changes_read = 0;   // By consumers.
    std::uint64_t leaderships = 0;
    std::uint64_t retried = 0;
  };
  const Totals& totals() const { return totals_; }
  void NoteCurrentRead() { ++totals_.current_reads; }

  // LogObserver:
  void OnAppended(ReplicaId at, Position position, const std::string& data) override;
  void OnCommitted(ReplicaId at, const consensus::Entry& entry) override;
  void OnLeading(ReplicaId at, Term term, Lsn no_op) override;
  void OnFollowing(ReplicaId at, Term term, ReplicaId leader) override;
  void OnFenced(ReplicaId at, const Error& reason) override;
  Lsn BarrierFloor() override { return model_.lsn(); }
  void OnBarrier(ReplicaId at, Lsn floor, Lsn answer) override;

 private:
  struct Committed {
    Term term;
    std::string data;
    Intent* intent = nullptr;
  };

  void AnswerRefused(Intent& intent, std::size_t attempt, const Error& error);
  void CheckUnchanged(const Intent& intent, const Attempt& attempt,
                      const txn::CommitOutcome& outcome);
  void CheckLeftOut(const Intent& intent, const Attempt& attempt,
                    const txn::CommitOutcome& outcome);

  void NoteLeader(Term term, ReplicaId at);
  Refusals::Writer WriterOf(const std::string& data) const;
  void Replay(const consensus::Entry& entry);

  const Rules rules_;
  Trace* trace_ = nullptr;
  std::optional<Violation> violation_;
  std::uint64_t step_ = 0;

  std::deque<Intent> intents_;       // Pointers stay.
  std::map<std::string, int> made_;  // By client.
  std::map<std::string, std::pair<Intent*, std::size_t>, std::less<>> by_actor_;

  std::map<Lsn, Committed> log_;
  std::map<Term, ReplicaId> leaders_;
  std::map<Lsn, std::uint64_t> state_hashes_;
  Model model_;
  Refusals refusals_{model_};
  Lsn acknowledged_;
  Totals totals_;
};

}  // namespace quorate::sim
