// Dating tells whether a change precedes one moment, also if a clock was wrong. docs/formats/archive.md#wrong-clocks.
//
// The time of a change counts unless other evidence contradicts it. The evidence is the positions in the manifests around the
// moment, the time of the change's segment, its neighbours, and the faults of the clock that the manifests show or record.
// Times are in microseconds since 1970. Safe from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/manifest_times.h"
#include "archive/format/segment.h"
#include "archive/format/server_records.h"
#include "base/ids.h"
#include "base/result.h"

namespace quorate::archive {

// Keys of the meta partition, in the order of their times. A node records each fault of its own clock that it has noticed.
inline constexpr std::string_view kClockFaultKeys = "clock-fault/";
std::pair<std::string, std::string> RecordOf(const ClockFault& fault);
std::optional<ClockFault> ParseFault(std::string_view key, std::string_view value);

// Returns the time at which the receiving node created the change's transaction id, or nullopt if a
// client chose an id without a time.
std::optional<std::int64_t> TimeOfId(const txn::CommittedChange& change);

class Dating {
 public:
  struct Moment {
    std::int64_t unix_micros = kLatest;
    // The current time by the reader's clock.
    std::int64_t now = kLatest;
    // The id of the archive.
    std::string archive{};
  };
  // `state` has the keys at the moment, and `newest` the keys after the last of `names`. Reads the
  // manifests of the minutes after the moment. Blocks, and fails like ArchiveFiles.
  static Result<Dating> Read(const ArchiveFiles& files, const std::vector<ManifestFileName>& names,
                             const ServerState& state, const ServerRecords& newest,
                             const Moment& moment);

  // Returns when `segment.changes[index]` was committed. `previous` is the time of an earlier
  // change, or 0.
  TimeSpan Place(PartitionId partition, const Segment& segment, std::size_t index,
                 std::int64_t previous) const;
  // The true time at which a wrong clock showed `time`, or else `time`.
  TimeSpan Correct(std::int64_t time) const;
  // Returns whether `time` is so far after the newest manifest that a running server would have
  // written another one.
  bool IsAfterManifests(std::int64_t time) const;
  const std::vector<ClockFault>& faults() const { return faults_; }
  // Returns whether the manifest with the state precedes the moment.
  bool has_manifest() const { return listed_.latest <= moment_.unix_micros; }

 private:
  // A position, and the first manifest that has it.
  struct Sighting {
    std::uint32_t timeline = 0;
    Lsn lsn{};
    TimeSpan archived{};
  };

  void Note(const std::string& key, const std::string& value, const TimeSpan& archived);
  TimeSpan FindArchived(PartitionId partition, std::uint32_t timeline, Lsn lsn) const;
  std::optional<TimeSpan> FindInFaults(std::int64_t time, const TimeSpan& bounds) const;
  bool IsShownByFault(std::int64_t time) const;
  std::int64_t FindNextTime(const Segment& segment, std::size_t index, std::int64_t previous) const;

  Moment moment_;
  std::vector<ClockFault> faults_;
  // The time of the archive's first manifest, unless that has expired.
  std::int64_t begun_ = 0;
  // The time of the archive's last manifest.
  std::int64_t ended_ = 0;
  // The time of the manifest that has the state.
  TimeSpan listed_;
  // The time of the last manifest read that a continuously running server wrote.
  std::int64_t watched_ = 0;
  std::map<PartitionId, std::vector<Sighting>> sightings_;
};

}  // namespace quorate::archive
