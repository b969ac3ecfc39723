// SegmentChain holds the fewest segments that lead from the newest base of a timeline, or from its
// first change, to its last change.
//
// Each push may leave a segment, and a restore must not read a million of them. So when a chain is
// long, the writer merges its last segments into a new one. A merged segment is at least twice as
// large as each of its parts, so every byte is rewritten only a few times. The small segments stay,
// and allow a restore to the moments in between.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "archive/format/segment.h"
#include "base/ids.h"

namespace quorate::archive {

class SegmentChain {
 public:
  static constexpr std::size_t kLengthMax = 64;

  SegmentChain() = default;
  // `segments` must belong to one timeline. The chain ends where a segment is missing.
  explicit SegmentChain(std::vector<SegmentName> segments);

  // Returns the LSN of the last change, or 0 if the chain is empty.
  Lsn end() const { return chain_.empty() ? Lsn{} : chain_.back().range.last; }
  std::size_t size() const { return chain_.size(); }
  const std::vector<SegmentName>& segments() const { return chain_; }
  // Returns the index in segments() from which the rest of the chain should be merged, or nullopt
  // if the chain is short or no merge is suitable.
  std::optional<std::size_t> BeginOfMerge() const;

 private:
  std::vector<SegmentName> chain_;
};

// Routes determines the order in which a reader should try the segments of one timeline.
//
// A segment that overlaps what the reader already has is a last resort. Segments of format 1 omit
// the values of references whose objects were removed meanwhile, so two of them can disagree on one entry. Each
// is consistent with the segment after which it was begun.
class Routes {
 public:
  explicit Routes(std::vector<SegmentName> segments);

  // Returns the segments that continue after `at`, the best one first. The later bases follow them,
  // the oldest one first.
  std::vector<SegmentName> From(Lsn at) const;
  // Returns the last LSN that segments reach from `at` without an overlap or a base.
  Lsn Reach(Lsn at) const;
  Lsn last() const { return last_; }

 private:
  struct Way {
    Lsn end;
    std::size_t steps = 0;
  };
  Way WayFrom(Lsn at) const;

  // Sorted by the beginning of their ranges.
  std::vector<SegmentName> segments_;
  // Sorted by the end of their ranges.
  std::vector<SegmentName> bases_;
  std::map<Lsn, Way> ways_;
  Lsn last_;
};

}  // namespace quorate::archive
