#include "archive/contents/timelines.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"

namespace quorate::archive {
namespace {

using SegmentNames = std::vector<SegmentName>;

Lsn LastEntryOf(const SegmentName& name) {
  return name.range.last;
}

std::int64_t FirstWrittenMicros(const SegmentNames& names) {
  return std::ranges::min(names, {}, &SegmentName::written).written * 1'000'000;
}

// The state of a timeline at one moment, according to its changes.
struct MomentInTimeline {
  ChangeMark last{};
  std::set<std::string>
      lacking{};  // References and LFS files that were removed before they were archived.

  void Add(const Segment& segment, const txn::CommittedChange& change) {
    last = ChangeMark::Of(change);
    for (const txn::CommittedChange::Move& move : change.moves) {
      Note(move.name, !segment.Has(move.after));
    }
    for (const txn::CommittedChange::LfsMove& move : change.lfs) {
      Note(move.key, move.after && segment.lacking_lfs.contains(move.key));
    }
  }
  void Note(const std::string& name, bool lacks) {
    if (lacks) {
      lacking.insert(name);
    } else {
      lacking.erase(name);
    }
  }
};

class TimelineChooser {
 public:
  TimelineChooser(const ArchiveFiles& files, const ArchivedRepository& archived, const Until& until,
                  std::vector<ListedFile> folder)
      : files_(files),
        archived_(archived),
        until_(until),
        folder_(std::move(folder)),
        timelines_(TimelinesOf(folder_)) {}

  Result<ChosenTimeline> Run() const {
    ChosenTimeline chosen;
    for (auto timeline = timelines_.rbegin(); timeline != timelines_.rend(); ++timeline) {
      const SegmentNames& names = timeline->second;
      const auto former = std::next(timeline);
      const std::optional<Segment> newest =
          QUORATE_TRY(ReadAnySegment(files_, archived_.partition, names));
      if (newest && !newest->IsOf(archived_.name, archived_.identity)) {
        continue;
      }
      if (chosen.newest.empty()) {
        chosen.newest = std::move(chosen.segments);
      }
      chosen.segments = names;
      if (former == timelines_.rend()) {
        break;
      }
      if ((newest ? CountsFromLater(*newest) : BeganLater(timeline)) ||
          QUORATE_TRY(IsOfSecondWriter(names))) {
        continue;
      }
      // The restore names the damage of a timeline that cannot be read.
      if (!newest || EndsLater(*newest) || !newest->refs_digest.empty() ||
          QUORATE_TRY(HasCaughtUp(names))) {
        return PreferFormerWithObjects(std::move(chosen), former);
      }
      chosen.unfinished = timeline->first;
    }
    return chosen;
  }

 private:
  using Cursor = Timelines::const_reverse_iterator;

  bool IsLater(const Segment& segment, std::size_t index) const {
    return FindSideOf(archived_, until_, segment, index) != Side::kWithin;
  }
  bool EndsLater(const Segment& segment) const {
    return IsLater(segment, segment.changes.size() - 1);
  }

  // A wrong clock may have dated the beginning of a timeline. The manifest of the moment knows whether it had begun.
  bool CountsFromLater(const Segment& segment) const {
    const std::shared_ptr<const Dating>& dating = archived_.dating;
    if (dating == nullptr || until_.unix_micros == kLatest) {
      return segment.since > until_.unix_micros;
    }
    const bool is_listed = dating->has_manifest() && archived_.position &&
                           archived_.position->segment.timeline >= segment.timeline;
    return !is_listed && segment.since != 0 &&
           dating->Correct(segment.since).latest > until_.unix_micros;
  }

  // Validates a timeline that cannot be read by the names of its files. It may have counted from before its first file. A later
  // timeline has taken over those moments, and they came after the last file of the former one.
  bool BeganLater(const Cursor& timeline) const {
    const SegmentName before =
        std::ranges::max(std::next(timeline)->second, {}, &SegmentName::written);
    return until_.unix_micros < FirstWrittenMicros(timeline->second) &&
           (timeline != timelines_.rbegin() || until_.unix_micros / 1'000'000 <= before.written);
  }

  // The timeline began during a writer conflict, and lacks the change that the manifest has in a former one.
  Result<bool> IsOfSecondWriter(SegmentNames names) const {
    const std::optional<ArchivedPosition>& position = archived_.position;
    const SegmentName first = std::ranges::min(names, {}, &SegmentName::written);
    if (!archived_.writer_conflict || !archived_.writer_conflict->Covers(first) || !position ||
        position->segment.timeline >= first.timeline ||
        !timelines_.contains(position->segment.timeline)) {
      return false;
    }
    const ArchivedPosition& known = *position;
    std::erase_if(names, [&known](const SegmentName& name) {
      return name.is_base() || name.range.after >= known.lsn() || name.range.last < known.lsn();
    });
    const auto segment = QUORATE_TRY(ReadAnySegment(files_, archived_.partition, names));
    const auto is_known = [&known](const txn::CommittedChange& change) {
      return change.lsn == known.lsn() && change.transaction_id == known.transaction_id;
    };
    return segment ? std::ranges::none_of(segment->changes, is_known) : names.empty();
  }

  // Only a writer that has no later change knows the digest of the references. A damaged segment may have had it.
  Result<bool> HasCaughtUp(SegmentNames names) const {
    std::ranges::sort(names, std::greater(), LastEntryOf);
    for (const SegmentName& name : names) {
      const auto segment = QUORATE_TRY(ReadAnySegment(files_, archived_.partition, {name}));
      if (!segment || !segment->refs_digest.empty()) {
        return true;
      }
    }
    return false;
  }

  // A timeline repeats the history without what was pruned since. A former one may have the same change with its objects.
  Result<ChosenTimeline> PreferFormerWithObjects(ChosenTimeline chosen, Cursor former) const {
    if (until_.unix_micros == kLatest && until_.lsn == Until().lsn) {
      return chosen;
    }
    std::optional<MomentInTimeline> best = QUORATE_TRY(FindMoment(chosen.segments));
    for (; best && !best->lacking.empty() && former != timelines_.rend(); ++former) {
      SegmentNames names = former->second;
      std::erase_if(names, [last = best->last.lsn](const SegmentName& name) {
        return name.is_base() ? name.range.last > last : name.range.after >= last;
      });
      std::optional<MomentInTimeline> other = QUORATE_TRY(FindMoment(names));
      if (other && other->last == best->last && other->lacking.size() < best->lacking.size()) {
        chosen = {.segments = std::move(names),
                  .ends_at_moment = true,
                  .newest = chosen.newest.empty() ? chosen.segments : chosen.newest};
        best = std::move(other);
      }
    }
    return chosen;
  }

  // Returns nullopt if no intact segments lead to the moment.
  Result<std::optional<MomentInTimeline>> FindMoment(const SegmentNames& names) const {
    const Routes routes(names);
    std::optional<MomentInTimeline> moment(std::in_place);
    while (moment->last.lsn < routes.last()) {
      const std::optional<Segment> segment =
          QUORATE_TRY(ReadFirstIntact(routes.From(moment->last.lsn)));
      if (!segment) {
        return std::optional<MomentInTimeline>();
      }
      for (std::size_t i = 0; i < segment->changes.size(); ++i) {
        const txn::CommittedChange& change = segment->changes[i];
        if (IsLater(*segment, i)) {
          return moment;
        }
        if (change.lsn > moment->last.lsn) {
          moment->Add(*segment, change);
        }
      }
    }
    return moment;
  }

  // This checks only that a segment's pack exists. A base after the moment leads nowhere.
  Result<std::optional<Segment>> ReadFirstIntact(const SegmentNames& names) const {
    for (const SegmentName& name : names) {
      std::optional<Segment> segment =
          QUORATE_TRY(ReadAnySegment(files_, archived_.partition, {name}));
      if (segment && segment->IsOf(archived_.name, archived_.identity) &&
          !(name.is_base() && EndsLater(*segment)) &&
          (segment->pack_file.empty() ||
           std::ranges::count(folder_, segment->pack_file, &ListedFile::name) > 0)) {
        return segment;
      }
    }
    return std::optional<Segment>();
  }

  const ArchiveFiles& files_;
  const ArchivedRepository& archived_;
  const Until& until_;
  const std::vector<ListedFile> folder_;
  const Timelines timelines_;
};

// Returns whether the repository has all changes of a timeline. Of damaged segments after `readable`, only the names are known.
Result<bool> HasAllOf(const cluster::StoredRepository& stored, const SegmentNames& names,
                      const Segment& readable) {
  const SegmentName last = std::ranges::max(names, {}, LastEntryOf);
  const std::optional<txn::CommittedChange> own = QUORATE_TRY(FindStamp(stored, last.range.last));
  return own &&
         (own->lsn == readable.range.last || own->time_unix_micros / 1'000'000 <= last.written) &&
         readable.IsOf(stored.name, stored.identity) &&
         QUORATE_TRY(ChangeMark::Of(readable.changes.back()).IsIn(stored));
}

// The time of the first push after `after`, or `latest` if that is earlier.
Result<std::int64_t> FindPushTimeAfter(const cluster::StoredRepository& stored, std::int64_t after,
                                       std::int64_t latest) {
  QUORATE_TRY(stored.snapshot.ForEachEvent(stored.id, [&](const txn::RefEvent& event) {
    const bool is_later = event.time_unix_micros > after;
    latest = is_later ? std::min(latest, event.time_unix_micros) : latest;
    return is_later;
  }));
  return latest;
}

}  // namespace

Result<ChosenTimeline> ChooseTimeline(const ArchiveFiles& files, const ArchivedRepository& archived,
                                      const Until& until) {
  std::vector<ListedFile> folder = QUORATE_TRY(files.List(FolderOf(archived.partition)));
  return TimelineChooser(files, archived, until, std::move(folder)).Run();
}

Result<std::int64_t> FindSince(const ArchiveFiles& files, const cluster::StoredRepository& stored,
                               const ArchivedState& archived_state, std::int64_t now_unix_micros) {
  if (archived_state.timeline() == 1) {
    return std::int64_t{0};
  }
  const Timelines timelines = QUORATE_TRY(ListTimelines(files, stored.partition));
  std::int64_t latest = now_unix_micros;
  for (auto former = timelines.rbegin(); former != timelines.rend(); ++former) {
    const SegmentNames& names = former->second;
    // What a second writer has added was never this repository's history.
    if (const std::optional<WriterConflict>& writer_conflict = archived_state.writer_conflict();
        writer_conflict &&
        std::ranges::any_of(names, std::bind_front(&WriterConflict::Covers, *writer_conflict))) {
      latest = std::min(latest, writer_conflict->from);
    }
    const std::optional<Segment> readable =
        QUORATE_TRY(ReadAnySegment(files, stored.partition, names));
    if (!readable) {
      latest = std::min(latest, FirstWrittenMicros(names));
      continue;
    }
    if (QUORATE_TRY(Tip::Of({.range = readable->range}, {.segment = *readable, .link = {}})
                        .OmitsChangeOf(stored))) {
      return FindPushTimeAfter(stored, readable->since, latest);
    }
    // The same history replaces a damaged copy of itself. Another one counts from its first push that the former cannot have.
    if (QUORATE_TRY(HasAllOf(stored, names, *readable))) {
      return std::min(latest, readable->since);
    }
    return FindPushTimeAfter(stored, readable->changes.back().time_unix_micros, latest);
  }
  return FindPushTimeAfter(stored, 0, latest);
}

}  // namespace quorate::archive
