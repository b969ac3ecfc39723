#include "archive/write/writer_epoch.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include "base/check.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

constexpr std::chrono::nanoseconds kPollPauseMin = std::chrono::seconds(5);
constexpr std::chrono::nanoseconds kPollPauseMax = std::chrono::seconds(30);
constexpr int kPausePerPoll = 20;
// A look lists the manifests of this last span. Those of the last day are listed as often, in case the other server's clock
// is behind.
constexpr std::chrono::hours kRecentManifests(1);
// A server that continues a timeline knows all of its repositories, so its expiry waits less than after a new timeline.
constexpr std::chrono::seconds kUsualAnswer(15);
// A server may write segments a little before its first manifest.
constexpr std::chrono::seconds kSegmentsAhead(10);

std::int64_t MicrosOf(std::chrono::microseconds span) {
  return span.count();
}

std::int64_t EarliestTimeOf(const std::vector<ManifestFileName>& names) {
  return std::ranges::min(names, {}, &ManifestFileName::unix_micros).unix_micros;
}

std::int64_t LatestTimeOf(const std::vector<ManifestFileName>& names) {
  return std::ranges::max(names, {}, &ManifestFileName::unix_micros).unix_micros;
}

Result<ManifestFile> ReadWithoutKeys(const ArchiveFiles& files, const ManifestFileName& name) {
  return ReadManifestFile(files, name, [](std::string_view, std::string_view) { return false; });
}

ManifestFile WithRecords(ManifestFile file, const ServerRecords& records) {
  file.packed = nullptr;
  file.changes = {records.begin(), records.end()};
  return file;
}

}  // namespace

// The absolute difference also covers a clock that was set back.
bool WriterEpoch::HasPassed(std::chrono::seconds span, std::int64_t since) const {
  return std::abs(Now() - since) >= MicrosOf(span);
}

Result<Writers> WriterEpoch::ReadRecorded() const {
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  return ReadWriters(meta, deps_.identity.id());
}

Status WriterEpoch::Record(const KeyValues& values) const {
  QUORATE_TRY(CommitKeys(deps_.metadata.meta, values, deps_.cancelled));
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));
  return Ok();
}

// This read has all that was committed before a listing. If the term is still the same, no later leader wrote what it shows.
Result<bool> WriterEpoch::IsCurrent(Term term) const {
  return QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled)).position().term ==
         term;
}

// Returns whether `newest` belongs to another history or to a later leader. `name` and `file`
// describe the first file of a term.
Result<bool> WriterEpoch::IsOfAnotherHistory(const ManifestFileName& newest,
                                             const ManifestFileName& name, const ManifestFile& file,
                                             const Writers& recorded) const {
  const Result<ManifestFile> read = ReadWithoutKeys(deps_.files, newest);
  if (!read && read.error().code() != Code::kCorruption) {
    return read.error();
  }
  const bool is_recovered = read && read->is_manifest && read->cluster != file.cluster;
  return is_recovered || newest.lsn > name.lsn ||
         recorded.timeline.value_or(newest.timeline) != newest.timeline ||
         recorded.Has(WriterConflict::State::kYielded);
}

Result<ManifestFileName> WriterEpoch::Write(const ManifestFileName& name, ManifestFile file,
                                            const ManifestFileName* before) const {
  file.follows = before == nullptr
                     ? Predecessor()
                     : Predecessor{.name = before->ToString(), .digest = before->digest};
  QUORATE_TRY(deps_.identity.CheckMounted());
  ManifestFileName written = QUORATE_TRY(WriteManifestFile(deps_.files, name, file));
  if (before != nullptr && written.unix_micros + kClockSlack < before->unix_micros) {
    QUORATE_TRY(WriteSetBack(deps_.files, written));
  }
  QUORATE_TRY(deps_.identity.CheckMounted());
  return written;
}

Status WriterEpoch::Begin(Term term, ManifestFileName name, const ManifestFile& file) {
  const MutexLock lock(mutex_);
  held_ = {};
  QUORATE_TRY(deps_.identity.CheckMounted());
  Manifests names = QUORATE_TRY(ListRecentManifestFiles(deps_.files, Now()));
  const Writers recorded = QUORATE_TRY(ReadRecorded());
  // The number of a new timeline must be above all others, however old they are.
  if (!names.empty() && recorded.timeline.value_or(0) > names.back().timeline) {
    names = QUORATE_TRY(ListManifestFiles(deps_.files));
  }
  QUORATE_TRY(deps_.identity.CheckMounted());
  const ManifestFileName newest = names.empty() ? ManifestFileName() : names.back();
  const bool displaces =
      !names.empty() && QUORATE_TRY(IsOfAnotherHistory(newest, name, file, recorded));
  if (displaces && !QUORATE_TRY(IsCurrent(term))) {
    return Ok();
  }
  name.timeline = newest.timeline + (displaces ? 1 : 0);
  KeyValues values = {{TimelineKeyOf(deps_.identity.id()), std::to_string(name.timeline)}};
  if (displaces) {
    values[TimelineBegunKeyOf(deps_.identity.id())] = std::to_string(Now());
  }
  if (recorded.Has(WriterConflict::State::kYielded)) {
    values[WriterConflictKeyOf(deps_.identity.id())] = std::nullopt;
  }
  QUORATE_TRY(recorded.timeline != name.timeline || values.size() > 1 ? Record(values) : Ok());
  name = QUORATE_TRY(Write(name, file, names.empty() ? nullptr : &newest));
  announced_ = true;
  const std::int64_t now = Now();
  held_ = {.term = term,
           .begun_at = now,
           .awaits_answer = names.empty() ? std::chrono::seconds(0) : kUsualAnswer,
           .written = name,
           .state = file,
           .chain = {name},
           // Files of former leaders may still arrive, but they have earlier entries.
           .floor = std::max(newest, ManifestFileName{.lsn = name.lsn, .timeline = name.timeline},
                             IsOrderedBefore),
           .own = {name.unix_micros},
           .former_until = now,
           .listed_at = now,
           .listed_all_at = now,
           .sighted_at = now};
  held_.state.begins_term = 0;
  NoteFormer(names, now);
  if (displaces) {
    held_.displaced = true;
    held_.awaits_answer = WriterConflict::kSettlesIn;
    deps_.logger.Warn("timeline begun", {{"what", "server"}, {"timeline", name.timeline}});
  }
  return Ok();
}

Status WriterEpoch::Continue(const ManifestFileName& name, const ManifestFile& file) {
  const MutexLock lock(mutex_);
  if (held_.term == Term{}) {
    return Ok();
  }
  ManifestFileName next = name;
  next.timeline = held_.written.timeline;
  held_.own.insert(next.unix_micros);  // A write that fails may have happened.
  held_.attempted = next.unix_micros;
  held_.written = QUORATE_TRY(Write(next, file, &held_.written));
  if (name.all) {
    held_.state.packed = file.packed;
    held_.state.changes.clear();
    held_.chain.clear();
  }
  held_.chain.push_back(held_.written);
  held_.state.progress = file.progress;
  for (const auto& [key, value] : file.changes) {
    held_.state.changes[key] = value;
  }
  return Ok();
}

void WriterEpoch::NoteFormer(const Manifests& names, std::int64_t now) {
  for (const ManifestFileName& name : names) {
    if (name.unix_micros > now + kClockSlack) {
      held_.dated_ahead.insert(name.unix_micros);
    } else {
      held_.former_until = std::max(held_.former_until, name.unix_micros);
    }
  }
}

bool WriterEpoch::Leads() const {
  const Result<txn::Snapshot> meta = deps_.metadata.meta.LocalSnapshot();
  return deps_.metadata.meta.status().leading && meta && meta->position().term == held_.term;
}

Status WriterEpoch::Watch(bool at_once) {
  const MutexLock lock(mutex_);
  const std::chrono::nanoseconds begun = deps_.clock.Monotonic();
  // Only the leader of the term can need its keys.
  if (const auto meta = deps_.metadata.meta.LocalSnapshot();
      meta && meta->position().term > held_.term) {
    held_.state = {};
  }
  if ((begun < next_poll_ && !at_once) || !Leads()) {
    return Ok();
  }
  next_poll_ = begun;  // After a failure, no file is written before the next look.
  QUORATE_TRY(Poll(HasPassed(kRecentManifests, held_.listed_all_at)));
  next_poll_ = begun + std::clamp(kPausePerPoll * (deps_.clock.Monotonic() - begun), kPollPauseMin,
                                  kPollPauseMax);
  return Ok();
}

bool WriterEpoch::SeemsAlone() {
  const MutexLock lock(mutex_);
  const Result<Writers> recorded = ReadRecorded();
  return recorded && recorded->IsSettled(deps_.metadata.wall_clock.Now()) && Leads() &&
         HasPassed(held_.awaits_answer, held_.begun_at);
}

Status WriterEpoch::ConfirmAlone() {
  {
    const MutexLock lock(mutex_);
    QUORATE_TRY(Leads() ? Poll(true) : Ok());
  }
  return SeemsAlone() ? Ok()
                      : Status(Error(Code::kUnavailable,
                                     "another node or a second writer may be using the archive"));
}

bool WriterEpoch::IsForeign(const ManifestFileName& name) const {
  return name.timeline < held_.written.timeline
             ? name.unix_micros > held_.former_until &&
                   !held_.dated_ahead.contains(name.unix_micros)
             : IsOrderedBefore(held_.floor, name) && !held_.own.contains(name.unix_micros);
}

WriterEpoch::Manifests WriterEpoch::FindForeign(const Manifests& names) const {
  Manifests foreign;
  for (const ManifestFileName& name : names) {
    if (IsForeign(name)) {
      foreign.push_back(name);
    }
  }
  return foreign;
}

Status WriterEpoch::Poll(bool at_all) {
  const std::int64_t now = Now();
  const std::int64_t from =
      std::min(held_.listed_at, now) - MicrosOf(at_all ? kRecentListing : kRecentManifests);
  const Manifests names = QUORATE_TRY(ListManifestFiles(deps_.files, from));
  QUORATE_TRY(deps_.identity.CheckMounted());
  if (const Manifests foreign = FindForeign(names); !foreign.empty()) {
    return at_all ? React(names, foreign) : Poll(true);
  }
  QUORATE_TRY(ReplaceLost(names, from));
  held_.listed_at = now;
  if (at_all && HasPassed(kRecentManifests, held_.listed_all_at)) {
    held_.listed_all_at = now;
    held_.floor = std::max(held_.floor, held_.written, IsOrderedBefore);
    held_.own.erase(
        held_.own.begin(),
        held_.own.lower_bound(std::min({now, held_.written.unix_micros, held_.attempted})));
  }
  return EndWriterConflict();
}

Status WriterEpoch::ReplaceLost(const Manifests& names, std::int64_t listed_from) {
  const auto lost = std::ranges::find_if(held_.chain, [&](const ManifestFileName& name) {
    return name.unix_micros >= listed_from &&
           !std::ranges::binary_search(names, name, IsOrderedBefore);
  });
  if (lost != held_.chain.end()) {
    QUORATE_TRY(Record({{kRewriteManifestKey, std::to_string(Now())}}));
    deps_.logger.Warn("manifest missing", {{"file", lost->path()}});
    held_.chain.clear();
  }
  return Ok();
}

Status WriterEpoch::React(const Manifests& names, const Manifests& foreign) {
  if (!QUORATE_TRY(IsCurrent(held_.term))) {
    held_ = {};
    return Ok();
  }
  const std::uint32_t timeline = held_.written.timeline;
  const auto hiding = std::ranges::lower_bound(foreign, timeline, {}, &ManifestFileName::timeline);
  // A server that continues in a former timeline is about to yield, or writes an old format and never does.
  const bool keeps = hiding == foreign.end()
                         ? held_.reclaimed || !held_.displaced ||
                               !HasPassed(WriterConflict::kSettlesIn, held_.begun_at)
                         : QUORATE_TRY(WasHereBefore(*hiding));
  if (!keeps) {
    QUORATE_TRY(RecordWriterConflict(WriterConflict::State::kYielded, foreign, timeline));
    held_ = {};
    return Ok();
  }
  QUORATE_TRY(hiding == foreign.end()
                  ? RecordWriterConflict(WriterConflict::State::kOpen, foreign, timeline)
                  : Reclaim(names, foreign));
  held_.former_until = std::min(held_.written.unix_micros, Now());
  NoteFormer(names, Now());
  return Ok();
}

// A server that starts begins a term. One that was running continues its term, also when it takes the archive back.
Result<bool> WriterEpoch::WasHereBefore(const ManifestFileName& foreign) const {
  if (held_.displaced && !HasPassed(WriterConflict::kSettlesIn, held_.begun_at)) {
    return false;  // The displaced cluster may have changed its leader before it noticed.
  }
  const Result<ManifestFile> file = ReadWithoutKeys(deps_.files, foreign);
  if (!file) {
    return file.error().code() == Code::kCorruption ? Result<bool>(true) : file.error();
  }
  return file->begins_term != 0 || !file->is_manifest;
}

Status WriterEpoch::RecordWriterConflict(WriterConflict::State state, const Manifests& foreign,
                                         std::uint32_t timeline) {
  held_.sighted_at = Now();
  WriterConflict writer_conflict{
      .state = state,
      .from = std::min(EarliestTimeOf(foreign), held_.sighted_at) - MicrosOf(kSegmentsAhead),
      .until =
          std::max(LatestTimeOf(foreign), held_.sighted_at) + MicrosOf(WriterConflict::kSettlesIn)};
  const std::optional<WriterConflict> before = QUORATE_TRY(ReadRecorded()).writer_conflict;
  if (before && before->state == WriterConflict::State::kOpen) {
    writer_conflict.from = std::min(writer_conflict.from, before->from);
  }
  const std::string id = deps_.identity.id();
  QUORATE_TRY(Record({{WriterConflictKeyOf(id), writer_conflict.Encode()},
                      {TimelineKeyOf(id), std::to_string(timeline)}}));
  deps_.logger.Fail(
      "second writer in the archive",
      {{"file", foreign.front().path()},
       {"kept_by", state == WriterConflict::State::kOpen ? "this server" : "the other server"}});
  return Ok();
}

// The new timeline begins before the other server's first file, so that no moment selects that server's state.
Status WriterEpoch::Reclaim(const Manifests& names, const Manifests& foreign) {
  const std::uint32_t timeline = foreign.back().timeline + 1;
  QUORATE_CHECK(timeline > held_.written.timeline);
  QUORATE_TRY(RecordWriterConflict(WriterConflict::State::kOpen, foreign, timeline));
  Manifests own;
  for (const ManifestFileName& name : names) {
    if (name.timeline == held_.written.timeline && !IsForeign(name) &&
        !IsOrderedBefore(held_.written, name)) {
      own.push_back(name);
    }
  }
  ManifestFileName last = foreign.back();
  const Status copied =
      own.empty()
          ? Ok()
          : CopyOwn(own, std::max(EarliestTimeOf(foreign), *held_.own.begin()), timeline, last);
  QUORATE_TRY(copied || copied.error().code() == Code::kCorruption ? Ok() : copied);
  // The other server may have deleted files of this one.
  if (last.timeline != timeline || last.unix_micros != held_.written.unix_micros) {
    const ManifestFileName name{.unix_micros = held_.written.unix_micros,
                                .lsn = held_.written.lsn,
                                .all = true,
                                .timeline = timeline};
    ServerRecords records;
    held_.state.ApplyTo(records);
    last = QUORATE_TRY(Write(name, WithRecords(held_.state, records), &last));
  }
  held_.written = last;
  held_.chain = {last};
  held_.floor = {.timeline = timeline};
  held_.reclaimed = true;
  deps_.logger.Warn("timeline begun", {{"what", "server"}, {"timeline", timeline}});
  return Ok();
}

// Writes the state at `from` and the later files into `timeline`, each after `last`. Ends where one is missing.
Status WriterEpoch::CopyOwn(const Manifests& own, std::int64_t from, std::uint32_t timeline,
                            ManifestFileName& last) {
  const ServerState state = QUORATE_TRY(LoadServerState(deps_.files, own, from));
  if (!state.damage.empty()) {
    return state.damage.front();
  }
  ManifestFile file = WithRecords(held_.state, state.records);
  held_.own.insert(state.last.unix_micros);
  last = QUORATE_TRY(Write({.unix_micros = state.last.unix_micros,
                            .lsn = state.last.lsn,
                            .all = true,
                            .timeline = timeline},
                           file, &last));
  std::string copied = state.last.ToString();
  for (ManifestFileName name : own) {
    file = IsOrderedBefore(state.last, name) ? QUORATE_TRY(ReadManifestFile(deps_.files, name))
                                             : ManifestFile();
    if (file.follows.name == copied) {
      copied = name.ToString();
      name.timeline = timeline;
      last = QUORATE_TRY(Write(name, file, &last));
    }
  }
  return Ok();
}

Status WriterEpoch::EndWriterConflict() {
  std::optional<WriterConflict> writer_conflict = QUORATE_TRY(ReadRecorded()).writer_conflict;
  if (!writer_conflict || writer_conflict->state != WriterConflict::State::kOpen ||
      !HasPassed(WriterConflict::kSettlesIn, held_.sighted_at)) {
    return Ok();
  }
  writer_conflict->state = WriterConflict::State::kOver;
  return Record({{WriterConflictKeyOf(deps_.identity.id()), writer_conflict->Encode()}});
}

}  // namespace quorate::archive
