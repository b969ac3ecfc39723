#include "archive/format/segment_chain.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

namespace quorate::archive {
namespace {

// A reader has the changes of one segment in memory.
constexpr std::uint64_t kEntriesMax = 100'000;

Lsn AfterOf(const SegmentName& segment) {
  return segment.range.after;
}

// About its bytes, with its lines.
std::uint64_t WeightOf(const SegmentName& segment) {
  constexpr std::uint64_t kBytesPerEntry = 200;
  return segment.bytes + kBytesPerEntry * (segment.range.last.value - segment.range.after.value);
}

}  // namespace

SegmentChain::SegmentChain(std::vector<SegmentName> segments) {
  for (const SegmentName& base : segments) {
    if (base.is_base() && (chain_.empty() || std::pair(base.range.last, base.written) >
                                                 std::pair(end(), chain_.back().written))) {
      chain_ = {base};
    }
  }
  // A segment that begins before the base may build on objects that the base no longer has.
  std::erase_if(segments, [this](const SegmentName& name) { return name.range.after < end(); });
  std::ranges::sort(segments, {}, AfterOf);
  for (std::size_t next = 0;;) {
    const SegmentName* best = nullptr;
    for (; next < segments.size() && segments[next].range.after <= end(); ++next) {
      if (segments[next].range.last > (best == nullptr ? end() : best->range.last)) {
        best = &segments[next];
      }
    }
    if (best == nullptr) {
      return;
    }
    chain_.push_back(*best);
  }
}

std::optional<std::size_t> SegmentChain::BeginOfMerge() const {
  std::optional<std::size_t> begin;
  std::uint64_t sum = 0;
  std::uint64_t largest = 0;
  for (std::size_t i = chain_.size(); chain_.size() > kLengthMax && i-- > 0;) {
    if (chain_[i].is_base() || end().value - chain_[i].range.after.value > kEntriesMax) {
      break;
    }
    sum += WeightOf(chain_[i]);
    largest = std::max(largest, WeightOf(chain_[i]));
    begin = 2 * largest <= sum ? std::optional(i) : begin;
  }
  return begin;
}

Routes::Routes(std::vector<SegmentName> segments) {
  for (SegmentName& segment : segments) {
    last_ = std::max(last_, segment.range.last);
    (segment.is_base() ? bases_ : segments_).push_back(std::move(segment));
  }
  std::ranges::sort(segments_, {}, AfterOf);
  std::ranges::sort(bases_, {}, [](const SegmentName& base) { return base.range.last; });
  for (auto segment = segments_.rbegin(); segment != segments_.rend(); ++segment) {
    const Way rest = WayFrom(segment->range.last);
    const Way known = WayFrom(segment->range.after);
    if (rest.end > known.end || (rest.end == known.end && rest.steps + 1 < known.steps)) {
      ways_[segment->range.after] = {.end = rest.end, .steps = rest.steps + 1};
    }
  }
}

Routes::Way Routes::WayFrom(Lsn at) const {
  const auto found = ways_.find(at);
  return found == ways_.end() ? Way{.end = at} : found->second;
}

Lsn Routes::Reach(Lsn at) const {
  return WayFrom(at).end;
}

std::vector<SegmentName> Routes::From(Lsn at) const {
  std::vector<SegmentName> next;
  for (auto segment = segments_.begin(); segment != segments_.end() && segment->range.after <= at;
       ++segment) {
    if (segment->range.last > at) {
      next.push_back(*segment);
    }
  }
  std::ranges::stable_sort(next, {}, [this, at](const SegmentName& segment) {
    const Way way = WayFrom(segment.range.last);
    return std::tuple(segment.range.after != at, last_.value - way.end.value, way.steps);
  });
  std::ranges::copy_if(bases_, std::back_inserter(next),
                       [at](const SegmentName& base) { return base.range.last > at; });
  return next;
}

}  // namespace quorate::archive
