// SegmentChain has the fewest segments that lead from the newest base of a timeline, or its first change, to the last.
//
// Each push may leave a segment, and a restore must not read a million of them. So when a chain is long, its last
// segments are written once more, as one. A joint segment is at least twice as large as each of its parts, so every byte is
// written again only a few times. The small segments stay, and lead to the moments in between.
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
  // Of one timeline. Ends where a segment is missing.
  explicit SegmentChain(std::vector<SegmentName> segments);

  void Add(const SegmentName& segment);

  // Of the last change; 0 if there is none.
  Lsn end() const { return chain_.empty() ? Lsn{} : chain_.back().range.last; }
  std::size_t size() const { return chain_.size(); }
  const std::vector<SegmentName>& segments() const { return chain_; }
  // With which of segments() a joint one up to the end should begin; nothing: the chain is short.
  std::optional<std::size_t> BeginOfMerge() const;

 private:
  std::vector<SegmentName> chain_;
};

// Routes says in which order a reader should try the segments of one timeline.
//
// A segment that overlaps what the reader has is a last resort. Segments of format 1 leave out the values whose objects
// were removed meanwhile, so two of their segments can disagree on one entry. Each fits the one after which it was begun.
class Routes {
 public:
  explicit Routes(std::vector<SegmentName> segments);

  // Those that continue after `at`, the best one first. Bases follow, the oldest one first.
  std::vector<SegmentName> From(Lsn at) const;
  // How far segments lead from `at` without an overlap or a base.
  Lsn Reach(Lsn at) const;
  Lsn last() const { return last_; }

 private:
  struct Way {
    Lsn end;
    std::size_t steps = 0;
  };
  Way WayFrom(Lsn at) const;

  std::vector<SegmentName> segments_;  // By their beginning.
  std::vector<SegmentName> bases_;     // By their end.
  std::map<Lsn, Way> ways_;
  Lsn last_;
};

}  // namespace quorate::archive
