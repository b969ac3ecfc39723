// ConflictWindow remembers recent writes and the entries that made them.
//
// Verification asks it whether a key was written after a transaction's snapshot, and for the key's
// current value: a version newer than the snapshot overrides the snapshot. It holds the writes of
// all entries above its floor: applied ones, committed ones that are not applied, and proposals in
// flight, which can be taken back.
//
// Trim() decides how far it reaches back. It always keeps the tail of the log, a few entries. The
// tail is the same on every replica that applied the same entries, whether the replica led,
// followed or restarted. More is kept for snapshots in use, up to bounds in bytes, entries and age.
//
// A pure class; keys and values are plain bytes to it. An operation costs O(log n). A typical
// reference takes about 180 bytes, all counted by bytes().
#pragma once

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_set.h>
#include <absl/functional/function_ref.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "txn/conflict.h"
#include "txn/window_bounds.h"

namespace quorate::txn::internal {

class ConflictWindow {
 public:
  struct Write {
    std::string key;
    std::optional<std::string> value;  // nullopt: deleted.
  };
  // Data about an entry besides its writes.
  struct EntryInfo {
    Lsn lsn;
    TransactionId transaction;
    std::chrono::microseconds time{0};  // The entry's own time.
    std::size_t log_bytes = 0;          // Size of its data in the log.
  };
  struct Version {
    Lsn lsn;
    std::optional<std::string_view> value;
  };

  // The window knows nothing about entries up to `floor`.
  explicit ConflictWindow(Lsn floor) : floor_(floor) {}
  ~ConflictWindow();

  ConflictWindow(const ConflictWindow&) = delete;
  ConflictWindow& operator=(const ConflictWindow&) = delete;

  // Adds an entry with its writes. If a key occurs twice, the last write counts. REQUIRES: its LSN
  // is above the floor and above every entry that is still in the window.
  void Add(const EntryInfo& info, const std::vector<Write>& writes);

  // Removes the entries from `lsn` on, which were not committed. The values that they replaced
  // become current again.
  void DropFrom(Lsn lsn);

  // Forgets the entries up to `lsn`, which becomes the floor. Transactions with a snapshot below
  // the floor can no longer be verified.
  void Evict(Lsn lsn);

  // For Evict(). The floor stays, so alone it is a mistake.
  void Forget(Lsn lsn);

  // Forgets entries that are neither in the tail nor after `needed`, the oldest snapshot in use.
  // Also forgets applied entries beyond the bounds. Returns 0, unless the entries to forget have more than
  // `log_bytes_max`: then it stops early, and returns the size that it has found.
  std::size_t Trim(const WindowBounds& bounds, Lsn applied, Lsn needed,
                   std::chrono::microseconds now, std::size_t log_bytes_max = SIZE_MAX);

  // The time of the last entry that was added, or of the last one before them (NoteTime()).
  std::chrono::microseconds last_time() const { return last_time_; }
  void NoteTime(std::chrono::microseconds time) {
    last_time_ = time;
    highest_time_ = std::max(highest_time_, time);
  }

  Lsn floor() const { return floor_; }
  // Number of versions, and their memory.
  std::size_t size() const { return size_; }
  std::size_t bytes() const;

  // The newest version of `key` if an entry after `snapshot` wrote it. Its value is valid until the
  // next change. REQUIRES: snapshot >= floor().
  std::optional<Version> FindAfter(std::string_view key, Lsn snapshot) const;

  // Calls `visit` for each key with the prefix that was written after `snapshot`, in order, until
  // it returns false.
  void ForEachAfter(std::string_view prefix, Lsn snapshot,
                    const std::function<bool(std::string_view, const Version&)>& visit) const;

  // How many entries after `snapshot` are held. REQUIRES: snapshot >= floor().
  std::size_t EntriesAfter(Lsn snapshot) const;
  // Whether one of them wrote a key for which `test` holds.
  bool AnyKeyAfter(Lsn snapshot, absl::FunctionRef<bool(std::string_view)> test) const;

  // Whose entry it is that a version was written by. REQUIRES: `lsn` is that of a version held.
  TransactionId TransactionAt(Lsn lsn) const;
  // Where the transaction is, if its entry is held.
  std::optional<Lsn> FindTransaction(std::string_view id) const;

 private:
  using Id = std::array<char, kTransactionIdBytes>;
  struct Record;
  struct Entry {
    Lsn lsn;
    Id transaction;
    std::chrono::microseconds time;
    std::uint64_t log_bytes_up_to;  // Total of all entries so far, including this one.
    Record* first;                  // The first of its records, linked by next_in_entry.
  };
  struct ByKey {
    using is_transparent = void;
    bool operator()(const Record* a, const Record* b) const;
    bool operator()(const Record* a, std::string_view b) const;
    bool operator()(std::string_view a, const Record* b) const;
  };
  struct ById {
    using is_transparent = void;
    std::size_t operator()(const Entry* entry) const;
    std::size_t operator()(const Id& id) const;
    bool operator()(const Entry* a, const Entry* b) const;
    bool operator()(const Entry* a, const Id& b) const;
  };

  void AddRecord(Entry& entry, const Write& write);
  void Free(Record* record);
  Lsn TailFloor(const WindowBounds& bounds, Lsn applied) const;

  Lsn floor_;
  absl::btree_set<Record*, ByKey> newest_;  // The newest version of each key.
  // Ascending; their addresses do not change.
  std::deque<Entry> entries_;
  absl::flat_hash_set<const Entry*, ById, ById> by_id_;
  std::size_t size_ = 0;
  std::size_t record_bytes_ = 0;
  std::uint64_t log_bytes_evicted_ = 0;
  std::chrono::microseconds last_time_{0};
  std::chrono::microseconds highest_time_{0};
};

}  // namespace quorate::txn::internal
