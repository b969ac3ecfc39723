// Dating tells whether a change precedes one moment, also if a clock was wrong. docs/formats/archive.md#wrong-clocks.
//
// The time of a change counts unless a witness contradicts it. The witnesses are the positions in the manifests around the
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

// When the node that received a change made its id. Nothing: a client has chosen an id without a time.
std::optional<std::int64_t> TimeOfId(const txn::CommittedChange& change);

class Dating {
 public:
  struct Moment {
    std::int64_t unix_micros = kLatest;
    std::int64_t now = kLatest;  // By the reader's clock.
    std::string archive{};       // Its id.
  };
  // `state` is what `names` have at the moment, and `newest` what they have at their end. Reads the manifests of the minutes after it. Blocks, and fails like
  // ArchiveFiles.
  static Result<Dating> Read(const ArchiveFiles& files, const std::vector<ManifestFileName>& names,
                             const ServerState& state, const ServerRecords& newest,
                             const Moment& moment);

  // When `segment.changes[index]` was committed. `previous` is the time of an earlier change, or 0.
  TimeSpan Place(PartitionId partition, const Segment& segment, std::size_t index,
                 std::int64_t previous) const;
  // The true time at which a wrong clock showed `time`, or else `time`.
  TimeSpan Correct(std::int64_t time) const;
  // Whether a time is so far after the newest manifest that a running server would have written another one.
  bool IsAfterManifests(std::int64_t time) const;
  const std::vector<ClockFault>& faults() const { return faults_; }
  // Whether the manifest that has the state precedes the moment.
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
  std::int64_t begun_ = 0;    // The first manifest of the archive, unless it has expired.
  std::int64_t ended_ = 0;    // Its last one.
  TimeSpan listed_;           // The manifest that has the state.
  std::int64_t watched_ = 0;  // The last manifest that was read, of a server that had been running.
  std::map<PartitionId, std::vector<Sighting>> sightings_;
};

}  // namespace quorate::archive
