// Reads the contents of an archive at one moment, according to its manifest. Calls block, and fail
// like ArchiveFiles.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/contents/awaited.h"
#include "archive/contents/dating.h"
#include "archive/contents/positions.h"
#include "archive/contents/writer_conflict.h"
#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "archive/format/server_records.h"
#include "base/digest.h"
#include "base/result.h"
#include "cluster/common/repository_identity.h"
#include "git/object/object_id.h"

namespace quorate::archive {

// The moment of a restore. Later changes are left out.
struct Until {
  std::int64_t unix_micros = kLatest;
  // The last entry to include. It refers to the log of one repository.
  Lsn lsn{std::numeric_limits<std::uint64_t>::max()};
  // Contents::newest_unix_micros of the first attempt, so that a resumed restore keeps the
  // repositories with which it began.
  std::int64_t manifest_unix_micros = kLatest;
  // The reader's clock. It exposes the files of a clock that was still ahead when the archive ended.
  std::int64_t now_unix_micros = kLatest;
  // True if the reader's cluster writes the archive. The reader's clock then also shows which
  // manifests need not be listed.
  bool is_own_archive = false;
  // If true, a moment that a wrong clock makes ambiguous is not an error. Files and changes count
  // from the end of their likeliest spans.
  bool is_approximate = false;
};

struct ArchivedRepository {
  std::string name{};
  PartitionId partition{};
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch{};
  cluster::RepositoryIdentity identity{};
  cluster::RepositoryCreation creation{};
  // The archive must reach at least this position.
  std::optional<ArchivedPosition> position{};
  // The purged objects, including those that were purged after the moment.
  std::vector<git::ObjectId> purged{};
  // The purged LFS files, including later purges, with the time of the last purge of each in
  // microseconds since 1970.
  std::map<Sha256Digest, std::int64_t> purged_lfs_files{};
  // The newest purge list, combined with the lists of the repository's origins.
  std::set<git::ObjectId> refused{};
  // The first repository from which this one was forked or restored, or else this one.
  PartitionId family{};
  // The last writer conflict that the manifests record.
  std::optional<WriterConflict> writer_conflict{};
  // If not empty, the original name, which another repository holds. `name` is then a spare name.
  std::string displaced_from{};
  // The spare names of the other repositories that claim `name`.
  std::vector<std::string> displaced{};
  // True if one of `displaced` may have got the name after this repository.
  bool may_displace_newer = false;
  std::optional<Awaited> awaited{};
  // True if the repository is newer than all manifests.
  bool is_unlisted = false;
  // True if the repository's files cannot be read. `name` is then a spare name.
  bool is_unnamed = false;
  std::vector<PartitionId> unnamed_others{};  // Set by ForRestoreAlone().
  // Dates the changes relative to the moment. If null, their recorded times count.
  std::shared_ptr<const Dating> dating{};

  // Returns whether `name` may have meant a newer repository at the moment.
  bool MayHaveSuccessor() const { return may_displace_newer || !unnamed_others.empty(); }
};

enum class Side : std::uint8_t { kWithin, kLater, kUnknown };
// Returns when `segment.changes[index]` was committed. `previous` is the time of an earlier change
// in microseconds since 1970, or 0.
TimeSpan FindTimeOf(const ArchivedRepository& archived, const Segment& segment, std::size_t index,
                    std::int64_t previous = 0);
// Returns whether `until` includes `segment.changes[index]`, or kUnknown if a wrong clock leaves
// that open.
Side FindSideOf(const ArchivedRepository& archived, const Until& until, const Segment& segment,
                std::size_t index, std::int64_t previous = 0);
// Returns the error message for a moment that is ambiguous because a wrong clock has dated `what`,
// which happened during `span`.
std::string DescribeUnplaced(std::string_view what, const TimeSpan& span);

struct Contents {
  ServerState server;
  // Sorted by name.
  std::vector<ArchivedRepository> repositories;
  // The time in the name of the last manifest.
  std::int64_t newest_unix_micros = 0;
  // The manifests after `server.last` in the same timeline.
  std::vector<ManifestFileName> later{};
  // If not 0, the users and rights in `server` are those of this later time.
  std::int64_t rights_unix_micros = 0;
};

// Finding the repositories that are newer than all manifests costs a listing for each deleted one.
enum class Unlisted : std::uint8_t {
  kSkip,
  kFind,
  // A folder that cannot be examined counts as an unlisted repository, so that only its own restore
  // fails.
  kFindOrPresume,
};
// Reads the repositories and rights at `until`. If manifests are damaged, it also finds
// repositories by the names in their segments.
// - kNotFound: there is no archive, or the moment has expired.
// - kInvalidArgument: a clock was wrong, so the repositories or rights of the moment are unknown.
Result<Contents> ReadContents(const ArchiveFiles& files, const Until& until,
                              Unlisted unlisted = Unlisted::kFind);

// Reads the newest state of `partitions` from the reader's own archive, using memory only for
// those. If manifests are damaged, the result has no repositories.
Result<Contents> ReadNewestOf(const ArchiveFiles& files, const std::set<PartitionId>& partitions,
                              std::int64_t now_unix_micros);

// Finds a repository by the name that it had at the moment, by a former name, or else by a name
// that it got later. Returns null if there is none.
Result<const ArchivedRepository*> FindByName(const ArchiveFiles& files, const Contents& contents,
                                             const std::string& name);

// Reads the contents for a restore of the one repository `name`. A folder that cannot be examined
// is an error only if `name` is not found elsewhere.
Result<Contents> ReadContentsWith(const ArchiveFiles& files, const Until& until,
                                  const std::string& name);

// Prepares `one` to be restored alone. That restore warns of unnamed repositories, which may have reused its name.
ArchivedRepository ForRestoreAlone(const Contents& contents, ArchivedRepository one);

// Parses a catalog record. Returns nullopt unless the key belongs to a repository that clients can
// find.
Result<std::optional<ArchivedRepository>> ParseRepository(const std::string& key,
                                                          const std::string& value);

// Returns the segments of the timeline that was the repository's history at `until`, or none if it
// has no timeline.
Result<std::vector<SegmentName>> FindTimeline(const ArchiveFiles& files,
                                              const ArchivedRepository& archived,
                                              const Until& until);

// Fails with kInvalidArgument if `until` precedes the first archived change of the repository, or
// names an entry that is not archived.
Status CheckUntil(const ArchiveFiles& files, const ArchivedRepository& archived,
                  const Until& until);

}  // namespace quorate::archive
