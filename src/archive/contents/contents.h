// What an archive has at one moment, according to its manifest. Calls block, and fail like ArchiveFiles.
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

// What is later is left out.
struct Until {
  std::int64_t unix_micros = kLatest;
  Lsn lsn{std::numeric_limits<std::uint64_t>::max()};  // Of one repository.
  // Contents::newest_unix_micros. A restore that is continued keeps the repositories with which it began.
  std::int64_t manifest_unix_micros = kLatest;
  // The reader's clock. It exposes the files of a clock that was still ahead when the archive ended.
  std::int64_t now_unix_micros = kLatest;
  // The reader's cluster writes the archive, so that clock also tells which manifests need not be listed.
  bool is_own_archive = false;
  // A moment that cannot be placed does not fail. Files and changes count from the end of their likeliest spans.
  bool is_approximate = false;
};

struct ArchivedRepository {
  std::string name{};
  PartitionId partition{};
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch{};
  cluster::RepositoryIdentity identity{};
  std::optional<ArchivedPosition> position{};  // The archive must have at least this.
  std::vector<git::ObjectId> purged{};         // Also later than the moment.
  std::map<Sha256Digest, std::int64_t>
      purged_lfs_files{};             // The same, with the time of the last purge.
  std::set<git::ObjectId> refused{};  // The newest purge list, with those of its origins.
  PartitionId family{};  // The first repository from which it was forked or restored, or itself.
  std::optional<WriterConflict> writer_conflict{};  // The last one that the manifests know.
  std::string
      displaced_from{};  // Not empty: another repository has this name, and `name` is a spare one.
  std::vector<std::string> displaced{};  // The spare names of the others that claim `name`.
  bool may_displace_newer = false;       // One of those may have got the name after this one.
  std::optional<Awaited> awaited{};
  bool is_unlisted = false;  // It is newer than all manifests.
  bool is_unnamed = false;   // Its files cannot be read, and `name` is a spare one.
  std::vector<PartitionId> unnamed_others{};  // Set by ForRestoreAlone().
  std::shared_ptr<const Dating> dating{};     // For the moment. Null: the times of changes count.

  // Whether `name` may have meant a newer repository at the moment.
  bool MayHaveSuccessor() const { return may_displace_newer || !unnamed_others.empty(); }
};

enum class Side : std::uint8_t { kWithin, kLater, kUnknown };
// When `segment.changes[index]` was committed. `previous` is the time of an earlier change, or 0.
TimeSpan FindTimeOf(const ArchivedRepository& archived, const Segment& segment, std::size_t index,
                    std::int64_t previous = 0);
// Whether `until` includes that change. kUnknown: a clock was wrong.
Side FindSideOf(const ArchivedRepository& archived, const Until& until, const Segment& segment,
                std::size_t index, std::int64_t previous = 0);
// For a moment that cannot be placed, because a wrong clock has dated `what`. It happened during `span`.
std::string DescribeUnplaced(std::string_view what, const TimeSpan& span);

struct Contents {
  ServerState server;
  std::vector<ArchivedRepository> repositories;  // In the order of names.
  std::int64_t newest_unix_micros = 0;           // In the name of the last file below server/.
  std::vector<ManifestFileName> later{};         // The files of its timeline after `server.last`.
  std::int64_t rights_unix_micros = 0;  // Not 0: users and rights are those of this later time.
};

// Finding the repositories that are newer than all manifests costs a listing for each deleted one.
enum class Unlisted : std::uint8_t {
  kSkip,
  kFind,
  kFindOrPresume,  // A folder that cannot be examined counts as one, so that only its restore fails.
};
// With damage below server/, repositories are also found by the names in their segments. kNotFound: there is no archive, or the moment has expired.
// kInvalidArgument: a clock was wrong, so the repositories or rights of the moment are unknown.
Result<Contents> ReadContents(const ArchiveFiles& files, const Until& until,
                              Unlisted unlisted = Unlisted::kFind);

// The newest state of some repositories in the reader's own archive. It needs memory only for those. With damage below
// server/, the result has no repositories.
Result<Contents> ReadNewestOf(const ArchiveFiles& files, const std::set<PartitionId>& partitions,
                              std::int64_t now_unix_micros);

// Finds a repository by the name that it had at that moment, by a former name, or else by a name that it got later.
// Null: there is none.
Result<const ArchivedRepository*> FindByName(const ArchiveFiles& files, const Contents& contents,
                                             const std::string& name);

// For the restore of one repository. A folder that cannot be examined is an error only if `name` is not found elsewhere.
Result<Contents> ReadContentsWith(const ArchiveFiles& files, const Until& until,
                                  const std::string& name);

// Prepares `one` to be restored alone. That restore warns of unnamed repositories, which may have reused its name.
ArchivedRepository ForRestoreAlone(const Contents& contents, ArchivedRepository one);

// Nothing: the key is none of a repository that clients can find.
Result<std::optional<ArchivedRepository>> ParseRepository(const std::string& key,
                                                          const std::string& value);

// The segments of the timeline that was the repository's history at that time. None if it has none.
Result<std::vector<SegmentName>> FindTimeline(const ArchiveFiles& files,
                                              const ArchivedRepository& archived,
                                              const Until& until);

// kInvalidArgument: `until` is before the first change that the archive has of the repository, or names an entry that is not archived.
Status CheckUntil(const ArchiveFiles& files, const ArchivedRepository& archived,
                  const Until& until);

}  // namespace quorate::archive
