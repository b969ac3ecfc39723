// Model: the oracle's memory. It replays committed transactions in log order on plain maps, and
// keeps every version of every key.
//
// Together with Validate() (sim/txn/validate.h) it is a short specification of isolation. It has no windows,
// terms, proposals in flight, batches or crashes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "sim/txn/spec.h"

namespace quorate::sim {

class Model {
 public:
  // The newest entry it contains.
  Lsn lsn() const { return lsn_; }

  // An entry without a transaction.
  void Skip(Lsn lsn) { lsn_ = lsn; }

  // Adds the entry at `lsn`, a transaction that read at `snapshot`. Returns the rule that it
  // violates, or nullopt. Without `validate_reads` the reads of serializable transactions are left to
  // SerialGraph, which accepts whatever some serial order explains.
  std::optional<std::string> Commit(const Spec& spec, Lsn snapshot, Lsn lsn, bool validate_reads);

  // As of `at`, which is not newer than lsn().
  Contents StateAt(Lsn at) const;
  Value ValueAt(const std::string& key, Lsn at) const;
  // By which entry, at or before `at`, `key` was written last; 0 if by none.
  Lsn WriterAt(const std::string& key, Lsn at) const;
  // Returns the result of a read as of `at`.
  Contents ReadAt(const Read& read, Lsn at) const;
  // Returns what a consumer of `repository` must receive for the entries in (after, upto]: for each
  // entry that changed the repository, its sorted changes ("ref 1 refs/heads/a none->o3"). Valid
  // only while the repository is not replaced.
  using Moves = std::vector<std::string>;
  std::map<Lsn, Moves> ChangesOf(RepositoryId repository, Lsn after, Lsn upto) const;

  // When `key` was written, ascending.
  std::vector<Lsn> WritesOf(const std::string& key) const;
  // The keys that begin with `prefix`, whether they exist or not.
  std::vector<std::string> KeysWith(std::string_view prefix) const;

  // The objects that packs brought: parent of each, "" for none.
  const std::map<std::string, std::string>& objects() const { return objects_; }

 private:
  struct Version {
    Lsn lsn;
    Value value;
  };

  const Version* NewestAt(const std::string& key, Lsn at) const;
  void Write(Lsn lsn, const std::string& key, const Value& value);

  Lsn lsn_ = kBootstrapPosition.lsn;
  std::map<std::string, std::vector<Version>> cells_;
  std::map<std::string, std::string> objects_;
};

}  // namespace quorate::sim
