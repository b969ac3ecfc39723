// LogView shows the engine one replica's log: the entry cache in front, the log store behind it.
//
// It also knows where the log begins and ends. Strand: the replica's. Reads of the store may block
// on the disk; they happen only for a peer that lags behind the cache.
//
// Fails with the codes of consensus::Storage. A store that lacks what it must have is answered with
// kCorruption, which fences the replica. A read that fails otherwise (EIO, no free file descriptor)
// is repeated, because the engine cannot wait; if it keeps failing, read_error() says so.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "consensus/entry.h"
#include "consensus/storage.h"
#include "log/log_store.h"
#include "raft/entry_cache.h"

namespace quorate::raft::internal {

class LogView final : public consensus::Storage {
 public:
  // `store` outlives it.
  LogView(StorageId storage_id, log::LogStore& store);

  // Takes over what the store has. `hard_state` and `conf_state` are what the engine begins with.
  void Open(const log::StoredLog& stored, consensus::HardState hard_state,
            consensus::ConfState conf_state);

  // Entries that the engine handed out: readable from now on, replacing what was there.
  Status Append(std::span<const consensus::EntryView> entries);

  // Forgets cached entries that are applied and durable, and more of the durable ones if the cache
  // holds more than `bytes_max`.
  void Trim(Lsn applied, Lsn durable, std::size_t bytes_max);

  // Everything up to `upto` is gone. REQUIRES: an entry of this log, on disk.
  void Truncated(Position upto);

  // Set if the last read of the store failed for good, though nothing is known to be damaged.
  const std::optional<Error>& read_error() const { return read_error_; }
  // The failed read did no harm.
  void ForgetReadError() { read_error_.reset(); }

  // Makes what MakeCheckpoint() answers. Without it there is none.
  using CheckpointSource = std::function<Result<consensus::Checkpoint>(ReplicaId to)>;
  void OfferCheckpoints(CheckpointSource source) { checkpoints_ = std::move(source); }

  Position truncated() const { return truncated_; }
  Lsn last() const { return cache_.last().lsn; }
  const EntryCache& cache() const { return cache_; }

  Result<consensus::InitialState> ReadInitialState() override;
  Status Entries(Lsn low, Lsn high, std::uint64_t bytes_max, consensus::EntrySink& sink) override;
  Result<Term> TermAt(Lsn lsn) override;
  Result<Lsn> FirstIndex() override;
  Result<Lsn> LastIndex() override;
  Result<consensus::Checkpoint> MakeCheckpoint(Lsn at_least, ReplicaId to) override;

 private:
  template <class Read>
  std::invoke_result_t<Read> ReadStore(Lsn lsn, Read read);

  const StorageId storage_id_;
  log::LogStore& store_;

  consensus::InitialState initial_;
  Position truncated_;
  EntryCache cache_;
  std::optional<Error> read_error_;
  CheckpointSource checkpoints_;
};

}  // namespace quorate::raft::internal
