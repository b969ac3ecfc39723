#include "raft/internal/log_view.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorate::raft::internal {
namespace {

// Roughly what the engine reckons for an entry beside its data.
constexpr std::uint64_t kEntryOverheadBytes = 12;

constexpr int kReadAttempts = 3;

Error Unreadable(Code code, const Error& error, Lsn lsn) {
  return Error(code, "entry " + std::to_string(lsn.value) + " cannot be read: " + error.ToString());
}

Error Beyond(Lsn lsn) {
  return Error(Code::kUnavailable, "entry " + std::to_string(lsn.value) + " is beyond the log");
}

Error Gone(Lsn lsn) {
  return Error(Code::kNotFound, "entry " + std::to_string(lsn.value) + " was dropped");
}

}  // namespace

LogView::LogView(StorageId storage_id, log::LogStore& store)
    : storage_id_(storage_id), store_(store) {
}

void LogView::Open(const log::StoredLog& stored, consensus::HardState hard_state,
                   consensus::ConfState conf_state) {
  initial_ = {.hard_state = hard_state, .conf_state = std::move(conf_state)};
  truncated_ = stored.truncated;
  cache_.Reset({.lsn = stored.last, .term = stored.last_term});
}

// The store must have what it is asked for.
template <class Read>
std::invoke_result_t<Read> LogView::ReadStore(Lsn lsn, Read read) {
  read_error_.reset();
  auto result = read();
  for (int attempt = 1; !result; ++attempt) {
    const Code code = result.error().code();
    if (code == Code::kCorruption || code == Code::kNotFound) {
      return Unreadable(Code::kCorruption, result.error(), lsn);
    }
    if (attempt == kReadAttempts) {
      read_error_ = Unreadable(code, result.error(), lsn);
      return *read_error_;
    }
    result = read();
  }
  return result;
}

Status LogView::Append(std::span<const consensus::EntryView> entries) {
  if (entries.empty()) {
    return Ok();
  }
  const Lsn first = entries.front().lsn;
  if (first <= truncated_.lsn || first > last().Next()) {
    return Error(Code::kInternal, "the engine appends entry " + std::to_string(first.value) +
                                      " to a log that ends at " + std::to_string(last().value));
  }
  if (first <= cache_.base().lsn) {
    // A conflict below the cache: only durable entries were dropped from it.
    const Lsn before{first.value - 1};
    const Term term = QUORATE_TRY(TermAt(before));
    cache_.Reset({.lsn = before, .term = term});
  }
  cache_.Append(entries);
  return Ok();
}

void LogView::Trim(Lsn applied, Lsn durable, std::size_t bytes_max) {
  cache_.DropUpTo(std::min(applied, durable));
  cache_.Shrink(bytes_max, durable);
}

void LogView::Truncated(Position upto) {
  truncated_ = upto;
  cache_.DropUpTo(upto.lsn);
}

Result<consensus::InitialState> LogView::ReadInitialState() {
  return initial_;
}

Status LogView::Entries(Lsn low, Lsn high, std::uint64_t bytes_max, consensus::EntrySink& sink) {
  if (low <= truncated_.lsn) {
    return Gone(low);
  }
  if (high > last().Next()) {
    return Beyond(high);
  }
  std::uint64_t bytes = 0;
  const auto push = [&](const consensus::Entry& entry) {
    const std::uint64_t cost = entry.data.size() + kEntryOverheadBytes;
    if (bytes > 0 && bytes + cost > bytes_max) {
      return false;
    }
    bytes += cost;
    sink.Push(entry.view());
    return true;
  };
  Lsn next = low;
  const Lsn stored_end = std::min(high, cache_.base().lsn.Next());
  while (next < stored_end) {
    const std::vector<consensus::Entry> page = QUORATE_TRY(ReadStore(next, [&] {
      const std::uint64_t space = bytes_max - std::min(bytes, bytes_max);
      return store_.Read(storage_id_, next, stored_end, static_cast<std::size_t>(space));
    }));
    for (const consensus::Entry& entry : page) {
      if (!push(entry)) {
        return Ok();
      }
      next = entry.lsn.Next();
    }
  }
  for (; next < high; next = next.Next()) {
    if (!push(*cache_.Find(next))) {
      return Ok();
    }
  }
  return Ok();
}

Result<Term> LogView::TermAt(Lsn lsn) {
  if (lsn == truncated_.lsn) {
    return truncated_.term;
  }
  if (lsn < truncated_.lsn) {
    return Gone(lsn);
  }
  if (lsn > last()) {
    return Beyond(lsn);
  }
  if (const std::optional<Term> term = cache_.FindTerm(lsn)) {
    return *term;
  }
  return ReadStore(lsn, [&] { return store_.TermAt(storage_id_, lsn); });
}

Result<Lsn> LogView::FirstIndex() {
  return truncated_.lsn.Next();
}

Result<Lsn> LogView::LastIndex() {
  return last();
}

Result<consensus::Checkpoint> LogView::MakeCheckpoint(Lsn at_least, ReplicaId to) {
  if (checkpoints_ == nullptr) {
    return Error(Code::kUnavailable, "no checkpoint is being made");
  }
  consensus::Checkpoint checkpoint = QUORATE_TRY(checkpoints_(to));
  if (checkpoint.position.lsn < at_least) {
    return Error(Code::kUnavailable, "the state is not there yet");
  }
  return checkpoint;
}

}  // namespace quorate::raft::internal
