// Refusals: checks that a refused transaction really lost to another one.
//
// A conflict names the key and the entry that won, which must lie after the loser's snapshot.
// Either the model has this entry and it wrote the key, or the replica that refused had appended it
// and did not know yet that it was lost.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "sim/txn/model.h"
#include "sim/txn/spec.h"
#include "txn/conflict.h"

namespace quorate::sim {

class Refusals {
 public:
  // The author of an entry.
  struct Writer {
    std::string id;              // Of the transaction.
    const Spec* spec = nullptr;  // Null if no client sent it.
  };

  explicit Refusals(const Model& model) : model_(model) {}

  void NoteAppended(ReplicaId at, Lsn lsn, Writer writer);
  // `at` gains or loses leadership. After that, its earlier appends no longer count.
  void NoteLeadership(ReplicaId at);
  // Once for each entry; without a writer, it is not a transaction.
  void NoteCommitted(Lsn lsn, std::optional<Writer> writer);
  // `at` knows that everything up to `lsn` is committed.
  void NoteDelivered(ReplicaId at, Lsn lsn);

  // Why a kConflict answer to a transaction that read at `snapshot` is wrong.
  std::optional<std::string> FindWrong(const Spec& loser, ReplicaId at, Lsn snapshot,
                                       const Error& error) const;
  // Checks one conflict of a refusal, or of an outcome that left a reference out.
  std::optional<std::string> FindWrong(const Spec& loser, ReplicaId at, Lsn snapshot,
                                       const txn::Conflict& conflict) const;

 private:
  struct View {  // A replica's.
    std::map<Lsn, Writer> appended;
    Lsn delivered;
  };

  std::optional<std::string> CheckWinner(ReplicaId at, Lsn snapshot, const std::string& key,
                                         const txn::Conflict& conflict) const;
  std::optional<std::string> CheckAlone(const Spec& loser, Lsn snapshot, const std::string& key,
                                        const txn::Conflict& conflict) const;

  const Model& model_;
  std::map<Lsn, std::optional<Writer>> committed_;
  std::map<ReplicaId, View> views_;
};

}  // namespace quorate::sim
