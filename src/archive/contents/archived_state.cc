#include "archive/contents/archived_state.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "archive/contents/pack_plan.h"
#include "archive/format/lfs_copies.h"
#include "archive/format/manifest_times.h"
#include "archive/format/segment_chain.h"
#include "base/digest.h"
#include "cluster/common/unsafe_options.h"

namespace quorate::archive {
namespace {

constexpr std::int64_t kClockSlackSeconds = kClockSlack / 1'000'000;

// A smaller file costs no more than the listing of its folder.
constexpr std::size_t kRememberedBytesMin = 64 << 10;
constexpr std::size_t kRememberedItemBytes = 128;  // An estimate, for an id or a name.

// Returns nullopt if the segment is damaged.
Result<std::optional<Tip>> ReadTip(const ArchiveFiles& files, PartitionId partition,
                                   const SegmentName& name, const TipMemory& memory,
                                   bool& remembers) {
  const std::string path = FolderOf(partition) + name.ToString();
  if (memory.known != nullptr) {
    if (auto known = memory.known->Find(path);
        known && memory.now - known->read_at < memory.trusted_for.count()) {
      remembers = true;
      return std::optional(std::move(known->tip));
    }
    memory.known->Erase(path);
  }
  auto stored = QUORATE_TRY(UnlessDamaged(ReadSegment(files, partition, name)));
  if (!stored) {
    return std::optional<Tip>();
  }
  if (memory.known == nullptr || stored->file_bytes < kRememberedBytesMin || name.tag.empty()) {
    return std::optional(Tip::Of(name, *std::move(stored)));
  }
  std::set<Sha256Digest> lfs_files = LfsFilesOf(stored->segment);
  Tip tip = Tip::Of(name, *std::move(stored));
  const std::size_t items = 4 + tip.values.size() + tip.head.needs.size() + lfs_files.size();
  memory.known->Insert(path, {.tip = tip, .lfs_files = std::move(lfs_files), .read_at = memory.now},
                       items * kRememberedItemBytes);
  return std::optional(std::move(tip));
}

// Reads only the segments beside which no pack has their range. Bytes that have changed are left to `backup verify`.
Result<bool> LacksPack(const ArchiveFiles& files, PartitionId partition, const SegmentChain& chain,
                       const std::vector<ListedFile>& folder, const std::optional<Tip>& last,
                       const TipMemory& memory, bool& remembers) {
  const auto key = [](const SegmentName& name) {
    return std::tuple(name.timeline, name.range.after, name.range.last, name.written);
  };
  std::set<decltype(key(SegmentName()))> packs;
  for (const ListedFile& file : folder) {
    if (const auto name = SegmentName::Parse(file.name);
        name && name->kind == SegmentName::Kind::kPack) {
      packs.insert(key(*name));
    }
  }
  for (const SegmentName& name : chain.segments()) {
    if (name.written == 0 || packs.contains(key(name))) {  // The former format has no remedy.
      continue;
    }
    const bool is_last = &name == &chain.segments().back();
    if (const std::optional<Tip> tip =
            is_last ? last : QUORATE_TRY(ReadTip(files, partition, name, memory, remembers));
        !tip || tip->has_pack) {
      return true;
    }
  }
  return false;
}

// Two servers that continue one timeline may each have written a segment with the same range.
Result<std::vector<ChangeMark>> ReadConflicts(
    const ArchiveFiles& files, PartitionId partition, const std::vector<SegmentName>& segments,
    const std::optional<WriterConflict>& writer_conflict) {
  std::vector<ChangeMark> marks;
  bool remembers = false;
  for (const SegmentName& name : segments) {
    if (const std::optional<Tip> tip =
            writer_conflict && writer_conflict->Covers(name)
                ? QUORATE_TRY(ReadTip(files, partition, name, {}, remembers))
                : std::nullopt) {
      marks.push_back(tip->mark());
    }
  }
  return marks;
}

template <class Event>
std::optional<txn::CommittedChange> StampOf(const std::vector<Event>& events) {
  if (events.empty()) {
    return std::nullopt;
  }
  const Event& event = events.front();
  return txn::CommittedChange{.lsn = event.lsn,
                              .transaction_id = event.transaction_id,
                              .actor = event.actor,
                              .time_unix_micros = event.time_unix_micros,
                              .moves = {},
                              .configs = {}};
}

}  // namespace

Result<std::optional<txn::CommittedChange>> FindStamp(const cluster::StoredRepository& stored,
                                                      Lsn lsn) {
  auto stamp = StampOf(QUORATE_TRY(stored.snapshot.EventsFrom(stored.id, lsn, 0, 1)));
  stamp = stamp ? stamp : StampOf(QUORATE_TRY(stored.snapshot.ConfigEventsOf(stored.id, lsn)));
  return stamp ? stamp : StampOf(QUORATE_TRY(stored.snapshot.LfsEventsOf(lsn)));
}

Result<bool> ChangeMark::IsIn(const cluster::StoredRepository& stored) const {
  const std::optional<txn::CommittedChange> own = QUORATE_TRY(FindStamp(stored, lsn));
  return own && Of(*own) == *this;
}

Tip Tip::Of(const SegmentName& name, StoredSegment stored) {
  Segment& segment = stored.segment;
  Tip tip{.name = name,
          .link = std::move(stored.link),
          .head = {.repository = segment.repository,
                   .since = segment.since,
                   .id = segment.id,
                   .needs = segment.needs},
          .transaction_id = segment.changes.back().transaction_id,
          .unix_micros = segment.changes.back().time_unix_micros,
          .is_complete = segment.timeline == 0 || !segment.refs_digest.empty(),
          .has_pack = !segment.pack_file.empty()};
  if (!tip.is_complete) {
    tip.values = ValuesOf(segment);
  }
  return tip;
}

Result<bool> Tip::OmitsChangeOf(const cluster::StoredRepository& stored) const {
  if (!is_complete || head.since <= unix_micros) {
    return false;
  }
  const std::optional<Lsn> next = QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, lsn()));
  const auto change = next ? QUORATE_TRY(FindStamp(stored, *next)) : std::nullopt;
  return change && unix_micros <= change->time_unix_micros && change->time_unix_micros < head.since;
}

Result<ArchivedState> ArchivedState::Read(const ArchiveFiles& files, PartitionId partition,
                                          const std::optional<WriterConflict>& writer_conflict,
                                          TipMemory memory) {
  const std::vector<ListedFile> folder = QUORATE_TRY(files.List(FolderOf(partition)));
  const Timelines timelines = TimelinesOf(folder);
  ArchivedState archived_state;
  if (timelines.empty()) {
    return archived_state;
  }
  const std::vector<SegmentName>& segments = timelines.rbegin()->second;
  archived_state.timeline_ = timelines.rbegin()->first;
  bool& remembers = archived_state.is_remembered_;
  const SegmentChain chain(segments);
  const SegmentName newest =
      std::ranges::max(segments, {}, [](const SegmentName& name) { return name.range.last; });
  if (chain.size() > 0) {
    archived_state.tip_ =
        QUORATE_TRY(ReadTip(files, partition, chain.segments().back(), memory, remembers));
  }
  archived_state.newest_ = chain.end() == newest.range.last
                               ? archived_state.tip_
                               : QUORATE_TRY(ReadTip(files, partition, newest, memory, remembers));
  archived_state.is_damaged_ =
      !archived_state.newest_ || (chain.size() > 0 && !archived_state.tip_);
  archived_state.is_damaged_ =
      archived_state.is_damaged_ || QUORATE_TRY(LacksPack(files, partition, chain, folder,
                                                          archived_state.tip_, memory, remembers));
  archived_state.chain_length_ = chain.size();
  archived_state.writer_conflict_ = writer_conflict;
  archived_state.in_conflict_ =
      QUORATE_TRY(ReadConflicts(files, partition, segments, writer_conflict));
  archived_state.has_conflict_in_all_ = archived_state.in_conflict_.size() == segments.size();
  // A repository may meet foreign changes, and begin a timeline, before the second writer is known.
  archived_state.begins_too_late_ = writer_conflict && !archived_state.in_conflict_.empty() &&
                                    archived_state.newest_ &&
                                    archived_state.newest_->head.since > writer_conflict->from;
  if (chain.size() > 0) {
    const std::optional<Tip> start =
        chain.size() == 1
            ? archived_state.tip_
            : QUORATE_TRY(ReadTip(files, partition, chain.segments().front(), memory, remembers));
    archived_state.needs_ = start ? start->head.needs : std::vector<SharedPack>();
    const bool has_base = chain.segments().front().is_base();
    const Lsn begin = has_base ? chain.segments().front().range.last : Lsn{};
    archived_state.has_base_ = has_base;
    if (!has_base) {
      archived_state.based_ = {std::ranges::min(segments, {}, &SegmentName::written).written};
    }
    for (const SegmentName& segment : segments) {
      if (segment.is_base() && segment.range.last == begin) {
        archived_state.based_.insert(segment.written);
      }
      if (!segment.is_start() && segment.range.last > begin) {
        archived_state.changed_ =
            std::min(archived_state.changed_.value_or(segment.written), segment.written);
      }
    }
  }
  return archived_state;
}

Result<bool> ArchivedState::LookForLfsFiles(const ArchiveFiles& files, PartitionId partition,
                                            KnownTips* known) {
  Timelines timelines = QUORATE_TRY(ListTimelines(files, partition));
  const SegmentChain chain(std::move(timelines[timeline_]));
  std::set<Sha256Digest> ids;
  for (const SegmentName& name : chain.segments()) {
    if (auto one =
            known == nullptr ? std::nullopt : known->Find(FolderOf(partition) + name.ToString())) {
      ids.merge(one->lfs_files);
      continue;
    }
    if (const auto read = QUORATE_TRY(UnlessDamaged(ReadSegment(files, partition, name)))) {
      ids.merge(LfsFilesOf(read->segment));
    }
  }
  bool lacks = false;
  QUORATE_TRY(
      FindLfsCopies(files, ids, [&lacks](const Sha256Digest&, const std::vector<LfsCopy>& copies) {
        lacks = lacks || copies.empty();
        return Ok();
      }));
  is_damaged_ = is_damaged_ || lacks;
  return lacks;
}

Result<bool> ArchivedState::Fits(const cluster::StoredRepository& stored) const {
  if (!newest_ || QUORATE_INJECTED(cluster::injected_bugs, continue_any_archive)) {
    return !is_damaged_;
  }
  for (const ChangeMark& mark : in_conflict_) {
    if (!QUORATE_TRY(mark.IsIn(stored))) {
      return false;
    }
  }
  return !is_damaged_ && !begins_too_late_ && newest_->head.IsOf(stored.name, stored.identity) &&
         QUORATE_TRY(newest_->mark().IsIn(stored)) && !QUORATE_TRY(newest_->OmitsChangeOf(stored));
}

bool ArchivedState::HasConflictInAll(const cluster::StoredRepository& stored) const {
  return has_conflict_in_all_ && newest_ && newest_->head.IsOf(stored.name, stored.identity);
}

void ArchivedState::BeginTimeline() {
  ArchivedState next;
  next.timeline_ = timeline_ + 1;
  next.writer_conflict_ = writer_conflict_;
  *this = std::move(next);
}

void ArchivedState::Add(Tip tip) {
  if (!tip_) {
    based_ = {tip.name.written};
    needs_ = tip.head.needs;
  } else {
    changed_ = std::min(changed_.value_or(tip.name.written), tip.name.written);
  }
  ++chain_length_;
  newest_ = tip_ = std::move(tip);
}

bool ArchivedState::IsLong() const {
  return chain_length_ > SegmentChain::kLengthMax;
}

std::int64_t ArchivedState::BasedBefore(std::int64_t now) const {
  const auto ahead = based_.upper_bound(now + kClockSlackSeconds);
  return ahead == based_.begin() ? 0 : *std::prev(ahead);
}

bool ArchivedState::HasAged(std::chrono::seconds keep, std::int64_t now) const {
  if (!tip_ || !changed_) {
    return false;
  }
  if (*changed_ <= now + kClockSlackSeconds) {
    return *changed_ + keep.count() <= now;
  }
  const std::int64_t based = BasedBefore(now);
  return based != 0 && based + keep.count() <= now;
}

bool ArchivedState::HasPurged(std::chrono::seconds keep, std::int64_t last_purge,
                              std::int64_t now) const {
  if (!tip_ || based_.empty() || last_purge == 0) {
    return false;
  }
  if (last_purge <= now + kClockSlackSeconds) {
    return last_purge >= BasedBefore(now);
  }
  return last_purge >= *based_.rbegin() && (!has_base_ || BasedBefore(now) + keep.count() <= now);
}

}  // namespace quorate::archive
