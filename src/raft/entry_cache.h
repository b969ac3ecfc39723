// EntryCache holds the newest entries of one group's log: all that are not on disk yet, and as many
// older ones as are likely to be read (unapplied entries, and entries for a slow peer).
//
// The engine forgets an entry when it hands it out, so until the write has finished only this cache
// has it. Such entries are never evicted; the engine's own limits bound their size. Older entries
// are evicted from the front.
//
// A value type without a thread of its own.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <span>

#include "base/ids.h"
#include "consensus/entry.h"

namespace quorate::raft {

class EntryCache {
 public:
  // Creates an empty cache whose first entry will follow `base`.
  explicit EntryCache(Position base = {}) : base_(base) {}

  // Forgets everything.
  void Reset(Position base);

  // Adds entries, ascending without gaps; those at and after the first one's LSN are replaced.
  // REQUIRES: base().lsn < entries[0].lsn <= last().lsn + 1.
  void Append(std::span<const consensus::EntryView> entries);

  // Drops the entries up to `upto`.
  void DropUpTo(Lsn upto);

  // Drops the oldest entries not above `durable` while more than `bytes_max` are held. If the oldest has several
  // MiB, it does not count.
  void Shrink(std::size_t bytes_max, Lsn durable);

  // Null if it is not here.
  const consensus::Entry* Find(Lsn lsn) const;

  // Returns the term of an entry in the cache, or of base().
  std::optional<Term> FindTerm(Lsn lsn) const;

  Position base() const { return base_; }  // The entry before the first one here.
  Position last() const;                   // base() if empty.
  bool empty() const { return entries_.empty(); }
  std::size_t size() const { return entries_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  void DropFront();

  Position base_;
  std::deque<consensus::Entry> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace quorate::raft
