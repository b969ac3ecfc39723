// The keys of the meta partition in an archive: which repositories there are, who may use them, and how far each is
// archived (positions.h). These files are the archive's manifest.
//
// Some files have all keys, the others what has changed since the file that they follow. docs/formats/archive.md.
// Calls with `files` block, and fail like ArchiveFiles.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/manifest_times.h"
#include "archive/format/words.h"
#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::archive {

// The prefixes of the keys that contents/purge_records.h describes.
inline constexpr std::string_view kPurgeListKeys = "purge-list/";
inline constexpr std::string_view kCopyKeys = "copy-of/";

inline constexpr std::int64_t kLatest = std::numeric_limits<std::int64_t>::max();
inline constexpr std::string_view kRepositoryKeys = "repository/";
// When its value changes, the leader of the meta partition writes a file with all keys.
inline constexpr const char* kRewriteManifestKey = "archive/rewrite-manifest";

using ServerRecords = std::map<std::string, std::string>;
// The new value of each key that has changed; nothing: it was removed.
using RecordChanges = std::map<std::string, std::optional<std::string>>;

// Which keys a reader keeps. The others count as absent. Null: it keeps all.
using RecordFilter = std::function<bool(std::string_view key, std::string_view value)>;

// Keys as the lines of a file, which take less than half the memory of a map.
class PackedRecords {
 public:
  // REQUIRES: it lacks the key.
  void Add(std::string_view key, std::string_view value);
  ServerRecords Unpack() const;

  const std::vector<std::string>& pieces() const { return pieces_; }
  std::size_t size() const { return size_; }
  // The lowest number of a manifest that may have these keys, or 0 without keys.
  int format() const { return format_; }

 private:
  std::vector<std::string> pieces_;  // Of whole lines.
  std::size_t size_ = 0;
  int format_ = 0;
};

// The keys of nodes are none, because they belong to one cluster.
bool IsManifestKey(std::string_view key);
RecordChanges Difference(const ServerRecords& before, const ServerRecords& after);

// A leader writes all keys at least so often.
inline constexpr std::chrono::hours kAllEvery(24);
// A listing from so long ago has a file with all keys of a server that has been running.
inline constexpr std::chrono::hours kRecentListing = kAllEvery + 3 * kHeartbeat;

struct ManifestFileName {
  std::int64_t unix_micros = 0;  // When the keys had these values.
  Lsn lsn{};
  bool all = false;
  std::uint32_t timeline = 1;
  std::string digest{};  // Empty: the file has format 1.

  std::string ToString() const;
  std::string path() const { return "server/" + ToString(); }
  static std::optional<ManifestFileName> Parse(std::string_view text);
};

// How far the cluster had come when it noted a file.
struct ClusterProgress {
  std::chrono::microseconds running_time{};  // cluster::RunningTime::Estimate()
};

struct ManifestFile {
  RecordChanges changes{};
  std::shared_ptr<const PackedRecords> packed{};  // Precedes `changes`. Only writers set it.
  // False: the file was read in format 1, which has none of the following. Writers ignore this member.
  bool is_manifest = true;
  std::string cluster{};  // Its id. A recovery makes a new one.
  Predecessor follows{};
  std::int64_t keep_seconds = 0;  // The writer's retention time; 0: for ever.
  std::uint64_t begins_term =
      0;  // Not 0: the first file of a leader. The last ones of the leader before may be lacking.
  std::optional<ClusterProgress> progress{};  // From cluster version 7 on.

  std::size_t CountKeys() const { return changes.size() + (packed ? packed->size() : 0); }
  void ApplyTo(ServerRecords& records) const;
};

// By timeline, and then in the order of their entries, because the clocks of leaders differ.
bool IsOrderedBefore(const ManifestFileName& one, const ManifestFileName& other);
// In that order, without the files before a time, except those that WriteSetBack() points to.
Result<std::vector<ManifestFileName>> ListManifestFiles(const ArchiveFiles& files,
                                                        std::int64_t from_unix_micros = 0);
// The same from about a day before a time, and at least from a file with all keys. Its cost does not grow with the archive's
// age. In an old archive without those pointers, it misses the files that were written with a clock that was further behind.
Result<std::vector<ManifestFileName>> ListRecentManifestFiles(const ArchiveFiles& files,
                                                              std::int64_t unix_micros);
// For a file that is dated before an earlier one: writes an empty file that points to it, and is listed after all others.
Status WriteSetBack(ArchiveFiles& files, const ManifestFileName& name);
std::string SetBackNameOf(const ManifestFileName& name);
// kInvalidArgument: a newer release has written it. `keeps` may also see the keys of a file that turns out to be damaged.
Result<ManifestFile> ReadManifestFile(const ArchiveFiles& files, const ManifestFileName& name,
                                      const RecordFilter& keeps = {});
// Returns the name with its digest.
Result<ManifestFileName> WriteManifestFile(ArchiveFiles& files, ManifestFileName name,
                                           const ManifestFile& file);

// The keys at one moment.
struct ServerState {
  ServerRecords records{};
  ManifestFileName first{};  // The oldest and the newest file that it needs.
  ManifestFileName last{};
  std::size_t index = 0;                   // Of `last` among the names.
  TimeSpan time{};                         // When `last` was written.
  std::optional<ManifestFileName> next{};  // Of the same timeline.
  // Later files that a wrong clock has dated. They may precede the moment.
  std::vector<std::pair<ManifestFileName, TimeSpan>> unplaced{};
  std::optional<TimeSpan> doubt{};  // ManifestTimes::FindDoubt()
  // The moment lies in this gap before `next`. It is too long for a running server, and no fault explains it.
  std::optional<TimeSpan> gap{};
  std::int64_t keep_seconds = 0;
  // Files that are missing or damaged. Their changes are not in `records`.
  std::vector<Error> damage{};
  std::int64_t complete_until =
      0;  // With damage: the time of the last file before it; 0 if there is none.

  // Whether the server was stopped before `next`, or its clock was set ahead.
  bool PrecedesLeap() const {
    return next && std::chrono::microseconds(next->unix_micros - last.unix_micros) > 2 * kHeartbeat;
  }
};
// Of the timeline that was being written at that time; before the archive began, its first state. kNotFound: there is none.
// `now_unix_micros` is that of DateManifests().
Result<ServerState> LoadServerState(const ArchiveFiles& files,
                                    const std::vector<ManifestFileName>& names,
                                    std::int64_t until_unix_micros,
                                    std::int64_t now_unix_micros = kLatest,
                                    const RecordFilter& keeps = {});

}  // namespace quorate::archive
