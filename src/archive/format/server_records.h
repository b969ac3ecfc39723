// The keys of the meta partition in an archive: which repositories there are, which users may use them, and how far each is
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
// When the value of this key changes, the leader of the meta partition writes a file with all keys.
inline constexpr const char* kRewriteManifestKey = "archive/rewrite-manifest";

using ServerRecords = std::map<std::string, std::string>;
// The new value of each changed key, or nullopt if the key was removed.
using RecordChanges = std::map<std::string, std::optional<std::string>>;

// Selects the keys that a reader keeps. Other keys count as absent. A null filter keeps all keys.
using RecordFilter = std::function<bool(std::string_view key, std::string_view value)>;

// PackedRecords stores keys as the lines of a manifest, which take less than half the memory of a
// map.
class PackedRecords {
 public:
  // REQUIRES: `key` has not been added before.
  void Add(std::string_view key, std::string_view value);
  ServerRecords Unpack() const;

  const std::vector<std::string>& pieces() const { return pieces_; }
  std::size_t size() const { return size_; }
  // Returns the lowest manifest format that may contain these keys, or 0 without keys.
  int format() const { return format_; }

 private:
  // Each piece consists of whole lines.
  std::vector<std::string> pieces_;
  std::size_t size_ = 0;
  int format_ = 0;
};

// Returns whether manifests copy this key. They omit keys that belong to one cluster, such as the
// keys of nodes.
bool IsManifestKey(std::string_view key);
RecordChanges Difference(const ServerRecords& before, const ServerRecords& after);

// A leader writes all keys at least once in this interval.
inline constexpr std::chrono::hours kAllEvery(24);
// A listing that reaches this far back includes a file with all keys, if the server has been
// running.
inline constexpr std::chrono::hours kRecentListing = kAllEvery + 3 * kHeartbeat;

struct ManifestFileName {
  // The time at which the keys had these values.
  std::int64_t unix_micros = 0;
  Lsn lsn{};
  bool all = false;
  std::uint32_t timeline = 1;
  // Empty for a file of format 1.
  std::string digest{};

  std::string ToString() const;
  std::string path() const { return "server/" + ToString(); }
  static std::optional<ManifestFileName> Parse(std::string_view text);
};

// The cluster's running time when it captured the keys of a manifest.
struct ClusterProgress {
  std::chrono::microseconds running_time{};  // cluster::RunningTime::Estimate()
};

struct ManifestFile {
  RecordChanges changes{};
  // These keys are applied before `changes`. Only writers set this member.
  std::shared_ptr<const PackedRecords> packed{};
  // False if the file was read in format 1, which has none of the following members. Writers ignore
  // this member.
  bool is_manifest = true;
  // The id of the cluster. A recovery creates a new id.
  std::string cluster{};
  Predecessor follows{};
  // The writer's retention time, or 0 if it keeps everything.
  std::int64_t keep_seconds = 0;
  // The term, if this is the first file of a leader, and otherwise 0. The last files of the
  // previous leader may be missing.
  std::uint64_t begins_term = 0;
  // Set from cluster version 7 on.
  std::optional<ClusterProgress> progress{};

  std::size_t CountKeys() const { return changes.size() + (packed ? packed->size() : 0); }
  void ApplyTo(ServerRecords& records) const;
};

// Orders manifests by timeline and then by log entry, because the clocks of leaders differ.
bool IsOrderedBefore(const ManifestFileName& one, const ManifestFileName& other);
// Lists the manifests in the order of IsOrderedBefore(). Omits the files dated before
// `from_unix_micros`, except those that WriteSetBack() points to.
Result<std::vector<ManifestFileName>> ListManifestFiles(const ArchiveFiles& files,
                                                        std::int64_t from_unix_micros = 0);
// Lists the manifests from about a day before `unix_micros`, reaching back at least to a file with
// all keys. The cost does not grow with the archive's age. In an old archive without the pointers
// of WriteSetBack(), the listing misses files that were written with a clock that was further
// behind.
Result<std::vector<ManifestFileName>> ListRecentManifestFiles(const ArchiveFiles& files,
                                                              std::int64_t unix_micros);
// Writes an empty file that points to the manifest `name` and is listed after all manifests. The
// writer calls it for a manifest that is dated before its predecessor.
Status WriteSetBack(ArchiveFiles& files, const ManifestFileName& name);
std::string SetBackNameOf(const ManifestFileName& name);
// Fails with kInvalidArgument if a newer release has written the file. `keeps` may also see the
// keys of a file that turns out to be damaged.
Result<ManifestFile> ReadManifestFile(const ArchiveFiles& files, const ManifestFileName& name,
                                      const RecordFilter& keeps = {});
// Returns the name with its digest.
Result<ManifestFileName> WriteManifestFile(ArchiveFiles& files, ManifestFileName name,
                                           const ManifestFile& file);

// The keys at one moment.
struct ServerState {
  ServerRecords records{};
  // `first` and `last` are the oldest and the newest file that this state needs.
  ManifestFileName first{};
  ManifestFileName last{};
  // The index of `last` among the names.
  std::size_t index = 0;
  // The time at which `last` was written.
  TimeSpan time{};
  // The file after `last` in the same timeline, if there is one.
  std::optional<ManifestFileName> next{};
  // Later files that a wrong clock has dated. They may precede the moment.
  std::vector<std::pair<ManifestFileName, TimeSpan>> unplaced{};
  std::optional<TimeSpan> doubt{};  // ManifestTimes::FindDoubt()
  // Set if the moment lies in a gap before `next` that is too long for a running server, and that
  // no clock fault explains.
  std::optional<TimeSpan> gap{};
  std::int64_t keep_seconds = 0;
  // Files that are missing or damaged. Their changes are not in `records`.
  std::vector<Error> damage{};
  // If there is damage, the time of the last file before it, in microseconds since 1970. It is 0 if
  // there is no such file.
  std::int64_t complete_until = 0;

  // Returns whether the server was stopped before `next`, or its clock was set ahead.
  bool PrecedesLeap() const {
    return next && std::chrono::microseconds(next->unix_micros - last.unix_micros) > 2 * kHeartbeat;
  }
};
// Loads the keys at `until_unix_micros` from the timeline that was being written then. For a time
// before the archive began, it returns the first state. Fails with kNotFound if there is no
// manifest. `now_unix_micros` is passed to DateManifests().
Result<ServerState> LoadServerState(const ArchiveFiles& files,
                                    const std::vector<ManifestFileName>& names,
                                    std::int64_t until_unix_micros,
                                    std::int64_t now_unix_micros = kLatest,
                                    const RecordFilter& keeps = {});

}  // namespace quorate::archive
