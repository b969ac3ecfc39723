#include "archive/contents/dating.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "archive/contents/positions.h"
#include "base/bytes.h"

namespace quorate::archive {
namespace {

constexpr std::int64_t kMicrosPerSecond = 1'000'000;
// A segment is in a manifest within this time, unless the catalog's leader stops.
constexpr std::int64_t kListedWithin = 180 * kMicrosPerSecond;
constexpr std::int64_t kWatchedFor = 600 * kMicrosPerSecond;
constexpr std::size_t kWatchedFilesMax = 1000;

// An old change may have the time of the one before it, if that was later than the clock. Its id has no such time.
std::int64_t OwnTimeOf(const txn::CommittedChange& change, const Segment& segment) {
  const std::int64_t time = ClampTime(change.time_unix_micros);
  const std::int64_t limit = segment.written_unix_micros + kClockSlack;
  const std::optional<std::int64_t> begun = TimeOfId(change);
  return segment.written_unix_micros != 0 && time > limit && begun && *begun <= limit ? *begun
                                                                                      : time;
}

}  // namespace

std::pair<std::string, std::string> RecordOf(const ClockFault& fault) {
  return {fmt::format("{}{:020}", kClockFaultKeys, fault.lasted.earliest),
          fmt::format("{} {}", fault.lasted.latest, fault.shown.earliest)};
}

// TransactionManager::NewTransactionId() makes a UUID of version 7.
std::optional<std::int64_t> TimeOfId(const txn::CommittedChange& change) {
  const std::string& id = change.transaction_id;
  const std::uint64_t high = id.size() == 16 ? ReadBigEndian64(id) : 0;
  if ((high >> 12 & 0xf) != 7 || static_cast<unsigned char>(id[8]) >> 6 != 0b10) {
    return std::nullopt;
  }
  const std::uint64_t fraction = high >> 2 & 0x3ff;  // Was rounded down.
  return static_cast<std::int64_t>((high >> 16) * 1000 + (fraction * 1000 + 1023) / 1024);
}

std::optional<ClockFault> ParseFault(std::string_view key, std::string_view value) {
  const std::vector<std::string_view> words = WordsOf(value);
  const auto from = ParseNumber<std::int64_t>(key.substr(kClockFaultKeys.size()));
  const auto to = words.size() >= 2 ? ParseNumber<std::int64_t>(words[0]) : std::nullopt;
  const auto shown = to ? ParseNumber<std::int64_t>(words[1]) : std::nullopt;
  if (!from || !to || !shown || *to < *from) {
    return std::nullopt;
  }
  const TimeSpan lasted{.earliest = ClampTime(*from), .latest = ClampTime(*to)};
  return ClockFault{.lasted = lasted,
                    .shown = {.earliest = ClampTime(*shown),
                              .latest = ClampTime(*shown) + lasted.latest - lasted.earliest}};
}

Result<Dating> Dating::Read(const ArchiveFiles& files, const std::vector<ManifestFileName>& names,
                            const ServerState& state, const ServerRecords& newest,
                            const Moment& moment) {
  ManifestTimes times = DateManifests(names, moment.now);
  Dating dating;
  dating.moment_ = moment;
  dating.faults_ = std::move(times.faults);
  for (auto record = newest.lower_bound(std::string(kClockFaultKeys));
       record != newest.end() && record->first.starts_with(kClockFaultKeys); ++record) {
    if (const std::optional<ClockFault> fault = ParseFault(record->first, record->second)) {
      dating.faults_.push_back(*fault);
    }
  }
  dating.ended_ = times.files.back().earliest;
  dating.listed_ = state.time;
  if (moment.unix_micros == kLatest) {
    return dating;
  }
  if (const Result<ManifestFile> first = ReadManifestFile(files, names.front());
      first && first->is_manifest && first->follows.name.empty()) {
    dating.begun_ = times.files.front().earliest;
  }
  for (const auto& [key, value] : state.records) {
    dating.Note(key, value, {.latest = state.time.latest});
  }
  dating.watched_ = state.time.earliest;
  std::int64_t resumed = 0;
  const std::size_t end = std::min(names.size(), state.index + 1 + kWatchedFilesMax);
  for (std::size_t i = state.index + 1; i < end && names[i].timeline == state.last.timeline &&
                                        dating.watched_ - kWatchedFor < moment.unix_micros;
       ++i) {
    const auto file = QUORATE_TRY(UnlessDamaged(ReadManifestFile(files, names[i])));
    if (!file) {
      break;
    }
    // The first files after a stop or pause may lack positions from before it.
    const std::int64_t time = times.files[i].earliest;
    if (file->begins_term != 0 || time - times.files[i - 1].earliest > kRunningGapMax) {
      resumed = time;
    }
    if (time - resumed >= kListedWithin) {
      dating.watched_ = time;
    }
    for (const auto& [key, value] : file->changes) {
      dating.Note(key, value.value_or(""),
                  {.earliest = dating.watched_ - kListedWithin, .latest = times.files[i].latest});
    }
  }
  return dating;
}

void Dating::Note(const std::string& key, const std::string& value, const TimeSpan& archived) {
  const auto position =
      key.starts_with(kPositionKeys) ? ArchivedPosition::Decode(value) : std::nullopt;
  if (!position || position->archive != moment_.archive) {
    return;
  }
  const PartitionId partition{
      ParseNumber<std::uint64_t>(std::string_view(key).substr(kPositionKeys.size())).value_or(0)};
  std::vector<Sighting>& seen = sightings_[partition];
  if (seen.empty() || seen.back().timeline != position->segment.timeline ||
      seen.back().lsn != position->lsn()) {
    seen.push_back(
        {.timeline = position->segment.timeline, .lsn = position->lsn(), .archived = archived});
  }
}

// When a change reached a timeline, according to the manifests.
TimeSpan Dating::FindArchived(PartitionId partition, std::uint32_t timeline, Lsn lsn) const {
  const std::int64_t now = ClampTime(moment_.now) + kClockSlack;
  if (const auto seen = sightings_.find(partition); seen != sightings_.end()) {
    for (const Sighting& sighting : seen->second) {
      if (sighting.timeline == timeline && sighting.lsn >= lsn) {
        return sighting.archived;
      }
      if (sighting.timeline > timeline) {
        return {.latest = now};
      }
    }
  }
  return {.earliest = watched_ - kListedWithin, .latest = now};
}

std::optional<TimeSpan> Dating::FindInFaults(std::int64_t time, const TimeSpan& bounds) const {
  std::optional<TimeSpan> found;
  for (const ClockFault& fault : faults_) {
    if (const std::optional<TimeSpan> span = fault.Place(time);
        span && span->earliest <= bounds.latest && span->latest >= bounds.earliest) {
      const TimeSpan one{.earliest = span->earliest,
                         .latest = std::min(span->latest, bounds.latest)};
      // The records come last. Each is more exact than the same fault as the manifests show it.
      found = found && Hull(one, found) == *found ? one : Hull(one, found);
    }
  }
  return found;
}

bool Dating::IsShownByFault(std::int64_t time) const {
  return FindInFaults(time, {.latest = kLatest}).has_value();
}

bool Dating::IsAfterManifests(std::int64_t time) const {
  return std::chrono::microseconds(ClampTime(time) - ended_) > 2 * kHeartbeat;
}

// A right clock may have shown the same time, unless the archive ends before it.
TimeSpan Dating::Correct(std::int64_t time) const {
  const std::optional<TimeSpan> in_fault = FindInFaults(ClampTime(time), {.latest = kLatest});
  return in_fault && IsAfterManifests(time) ? *in_fault
                                            : Hull({.earliest = time, .latest = time}, in_fault);
}

// The earliest time of a later change of the segment that nothing speaks against.
std::int64_t Dating::FindNextTime(const Segment& segment, std::size_t index,
                                  std::int64_t previous) const {
  std::int64_t next = ClampTime(kLatest);
  for (std::size_t i = index + 1; i < segment.changes.size() && next > moment_.unix_micros; ++i) {
    const std::int64_t time = OwnTimeOf(segment.changes[i], segment);
    if (time < next && time >= previous && !IsShownByFault(time)) {
      next = time;
    }
  }
  return next;
}

TimeSpan Dating::Place(PartitionId partition, const Segment& segment, std::size_t index,
                       std::int64_t previous) const {
  const txn::CommittedChange& change = segment.changes[index];
  const std::int64_t time = OwnTimeOf(change, segment);
  const TimeSpan archived = FindArchived(partition, segment.timeline, change.lsn);
  if (archived.latest <= moment_.unix_micros) {
    const std::int64_t latest = std::min(time, archived.latest);
    return {.earliest = latest, .latest = latest};
  }
  // A name has whole seconds.
  const std::int64_t written = segment.written_unix_micros;
  const std::int64_t written_by = written + kMicrosPerSecond;
  const bool is_written_right = written != 0 && written_by >= archived.earliest &&
                                written + kClockSlack >= std::max(previous, begun_) &&
                                !IsShownByFault(written) && !IsShownByFault(written_by);
  // If one clock dated both, their difference is right.
  const bool has_one_clock = written != 0 && time <= written + kClockSlack;
  const TimeSpan bounds{
      .earliest = std::max(
          previous - kClockSlack,
          has_one_clock ? archived.earliest - std::max<std::int64_t>(written - time, 0) : 0),
      .latest = is_written_right ? std::min(archived.latest, written_by) : archived.latest};
  const bool is_ahead =
      time > bounds.latest + kClockSlack ||
      (written != 0 && !has_one_clock && FindInFaults(time, {.latest = written_by}));
  // A pause can delay a position, so a manifest without it does not refute the only explanation of a time.
  const std::optional<TimeSpan> in_fault =
      FindInFaults(time, is_ahead ? TimeSpan{.latest = bounds.latest} : bounds);
  const bool is_behind = time + kClockSlack < previous ||
                         (has_one_clock && written + kClockSlack < begun_) ||
                         (in_fault && time < std::min(in_fault->earliest, archived.earliest));
  if (!is_ahead && !is_behind) {
    const std::int64_t next =
        time > moment_.unix_micros ? FindNextTime(segment, index, previous) : time;
    return Hull({.earliest = next + kClockSlack < time ? next : time, .latest = time}, in_fault);
  }
  if (in_fault) {
    return *in_fault;
  }
  // Another node may have received the change.
  if (const std::optional<std::int64_t> begun = TimeOfId(change);
      begun && *begun <= bounds.latest && *begun + kClockSlack >= previous &&
      (is_ahead || *begun > time + kClockSlack) && !IsShownByFault(*begun)) {
    return {.earliest = *begun, .latest = *begun};
  }
  const std::int64_t latest = std::min(bounds.latest, FindNextTime(segment, index, previous));
  return {.earliest = std::min(bounds.earliest, latest), .latest = latest};
}

}  // namespace quorate::archive
