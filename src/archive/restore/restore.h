// Brings one repository back from an archive, as it was after some push. Calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/restore/state_digest.h"
#include "base/result.h"
#include "cluster/membership.h"
#include "cluster/node.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

struct RestoreOptions {
  Until until{};
  bool with_consumers =
      false;  // A copy beside the original gets none, because nothing would read from it.
  // The webhooks and scripts that get the changes after these archived entries (hook_positions.h).
  std::map<std::string, Lsn> hooks{};
  // Of a fork: its restored origin, whose LFS files it shares on the disk. It outlives the restore.
  cluster::Repository* origin = nullptr;
  // Tells the followers of the repository, such as webhooks, that the entries up to `upto` are no news.
  std::function<Status(Lsn upto)> skip = [](Lsn) { return Ok(); };
  std::function<void(std::string_view)> on_step = [](std::string_view) {
  };  // Gets lines for people.
  // Also an error that may pass ends the repository, so that the others can be served.
  bool gives_up = false;
  // The node serves clients, and the checks below refuse them until the restore has ended.
  bool refuses_pushes = false;
  // The node's archiver may copy purged objects before the restore has removed them, so their purges are recorded again.
  bool is_archived_meanwhile = false;
  // The result is thrown away (trial.h). Git then checks its packs and their connectivity, and its LFS files are hashed.
  bool is_restore_test = false;
  // The result keeps purged objects and those of its origin. For a caller that serves nothing, and leaves them out itself.
  bool keeps_all_objects = false;
  // The repository keeps the hideRefs and protect.* of the moment, even if they were tightened later.
  bool revives_access = false;
  // The references keep their values, even if they reach an object that was purged later.
  bool revives_purged = false;
  // Only these segments of one timeline are used. Empty: all that the archive has.
  std::vector<SegmentName> segments{};
  // Precedes the writing of each piece of a pack or LFS file. It may wait, and its error ends the restore.
  std::function<Status(std::size_t bytes)> pace = [](std::size_t) { return Ok(); };
};

// The first change after the moment, as `repo log` shows it.
struct OmittedChange {
  Lsn lsn{};
  std::int64_t unix_micros = 0;
  std::string actor{};
  std::string summary{};  // Such as "refs/heads/main 6e6dd202 -> c28757f3, and 2 more".
};

struct Restored {
  std::size_t changes = 0;
  Lsn last{};  // In the repository that was archived.
  std::int64_t unix_micros = 0;
  // Why it ended before `until`. What precedes is restored.
  //   kCorruption   the archive is damaged, or has something that cannot be restored. A damaged LFS file ends nothing
  //   kNotFound     that moment has expired, or `is_unplaced`
  // After another error the restore may be repeated, and continues.
  Status end{};
  bool is_unplaced =
      false;  // A clock was wrong, so the next change may precede the moment or follow it.
  // With kCorruption: no file is damaged, but the server ended before it had archived all changes.
  bool is_behind = false;
  // The objects of the moment were removed before they were archived, so references have earlier values.
  bool has_earlier_values = false;
  bool has_set_back =
      false;  // References have earlier values, because they reached a purged object.
  bool may_have_successor = false;  // ArchivedRepository::MayHaveSuccessor()
  std::optional<OmittedChange> omitted{};
  std::vector<std::string> warnings{};  // Sentences without the repository's name.
  std::vector<std::string> revoked{};   // The rights that later settings took away, for people.
  std::set<std::string> packs_read{};   // With the copies of LFS files. Their digests were right.
  Lsn compared{};       // The last entry after which the references had the archived digest.
  StateDigest state{};  // Only of a trial.

  // Why the result may not be what was asked for, even if `end` is no error. Empty: it is.
  std::string DescribeInexact() const;
};

// Whether an error is a fault of one repository, which another attempt would meet again.
bool IsLasting(const Error& error, const ArchiveFiles& files, const RestoreOptions& options,
               const cluster::Membership& membership,
               const cluster::RepositoryManager& repositories);
// Such an error as Restored::end. IsBucketFailure() still holds for it.
Error AsLasting(const Error& error);

// Fills a new repository of `node` with what an archived one had, and repeats its purges. Every file that it reads is
// verified, and so are the references at the end of a segment.
Restored RestoreRepository(const ArchiveFiles& files, const ArchivedRepository& archived,
                           const RestoreOptions& options, cluster::Node& node,
                           cluster::Repository& repository);

// Records that the restore into `repository` has stopped after an error. `source` identifies what it restores.
Status SuspendRestore(cluster::Repository& repository, const std::string& source);
// Whether the caller may continue such a restore: it has the same source, and the repository has not changed since.
// Only one caller gets true.
Result<bool> ClaimSuspendedRestore(cluster::Repository& repository, const std::string& source);
// kConflict: the restore into the repository `name` runs, or has not ended. It may have purged objects, and those of an origin.
Status CheckIsRestored(const txn::Snapshot& snapshot, const std::string& name);
// kInvalidArgument: a restore fills the repository, and would overwrite a push.
Status CheckTakesPushes(const txn::Snapshot& snapshot, const std::string& name);

}  // namespace quorate::archive
