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
#include "archive/format/bucket_access.h"
#include "archive/restore/state_digest.h"
#include "base/result.h"
#include "cluster/membership.h"
#include "cluster/node.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

struct RestoreOptions {
  Until until{};
  // True if consumers are restored too. A copy beside the original gets none, because no client
  // would read from it.
  bool with_consumers = false;
  // The webhooks and scripts that get the changes after these archived entries (hook_positions.h).
  std::map<std::string, Lsn> hooks{};
  // The restored origin of a fork, whose LFS files the fork shares on disk. It must outlive the
  // restore.
  cluster::Repository* origin = nullptr;
  // Makes the readers of the repository's changes, such as webhooks, skip the entries up to `upto`.
  std::function<Status(Lsn upto)> skip = [](Lsn) { return Ok(); };
  std::function<void(std::string_view)> on_step = [](std::string_view) {
    // Receives progress lines for the operator.
  };
  // If true, even a temporary error ends the restore of a repository, so that the other
  // repositories can be served.
  bool gives_up = false;
  // True if the node serves clients meanwhile. The checks below then refuse them until the restore
  // has ended.
  bool refuses_pushes = false;
  // True if the node's archiver runs meanwhile. It may copy purged objects before the restore has
  // removed them, so their purges are recorded again.
  bool is_archived_meanwhile = false;
  // True for a restore test (test_restore.h), whose result is discarded. Git then checks the packs
  // and their connectivity, and the LFS files are hashed.
  bool is_restore_test = false;
  // If true, the result keeps purged objects and the objects of its origin. The caller must serve
  // nothing, and must leave those objects out itself.
  bool keeps_all_objects = false;
  // If true, the repository keeps the hideRefs and protect.* of the moment, even if they were
  // tightened later.
  bool revives_access = false;
  // If true, the references keep their values, even if they reach an object that was purged later.
  bool revives_purged = false;
  // Restricts the restore to these segments of one timeline. If empty, it may use all archived
  // segments.
  std::vector<SegmentName> segments{};
  // Runs before each piece of a pack or LFS file is written. It may wait, and its error ends the
  // restore.
  std::function<Status(std::size_t bytes)> pace = [](std::size_t) { return Ok(); };
  // If it is set, LFS files go there without passing the disks.
  WriteToBucket write_to_bucket{};
};

// The first change after the moment, as `repo log` shows it.
struct OmittedChange {
  Lsn lsn{};
  std::int64_t unix_micros = 0;
  std::string actor{};
  // An example is "refs/heads/main 6e6dd202 -> c28757f3, and 2 more".
  std::string summary{};
};

struct Restored {
  std::size_t changes = 0;
  // The LSN of the last restored change in the log of the archived repository.
  Lsn last{};
  std::int64_t unix_micros = 0;
  // The error that ended the restore before `until`. The earlier changes are restored.
  // - kCorruption: the archive is damaged, or has something that cannot be restored. A damaged LFS
  //   file is reported but does not end the restore.
  // - kNotFound: the moment has expired, or `is_unplaced` is set.
  // After any other error the restore may be repeated, and resumes.
  Status end{};
  // True if a clock was wrong, so that the next change may precede or follow the moment.
  bool is_unplaced = false;
  // Set with kCorruption if no file is damaged, but the server ended before it had archived all
  // changes.
  bool is_behind = false;
  // True if references have earlier values, because the objects of the moment were removed before
  // they were archived.
  bool has_earlier_values = false;
  // True if references have earlier values, because they reached a purged object.
  bool has_set_back = false;
  bool may_have_successor = false;  // ArchivedRepository::MayHaveSuccessor()
  std::optional<OmittedChange> omitted{};
  std::vector<std::string> warnings{};  // Sentences without the repository's name.
  // Descriptions of the rights that later settings took away.
  std::vector<std::string> revoked{};
  // The paths of the packs and LFS copies that were read and had the right digests.
  std::set<std::string> packs_read{};
  Lsn compared{};  // The last entry after which the references had the archived digest.
  // The digest of the restored state. Only a restore test sets it.
  StateDigest state{};

  // Returns why the result may differ from the requested state even if `end` is no error, or an
  // empty string if it is exact.
  std::string DescribeInexact() const;
};

// Returns whether an error is a fault of one repository, which another attempt would meet again.
bool IsLasting(const Error& error, const ArchiveFiles& files, const RestoreOptions& options,
               const cluster::Membership& membership,
               const cluster::RepositoryManager& repositories);
// Converts a lasting error into the kCorruption error for Restored::end. The result of
// IsBucketFailure() is preserved.
Error AsLasting(const Error& error);

// Fills a new repository of `node` with what an archived one had, and repeats its purges. Every file that it reads is
// verified, and so are the references at the end of a segment.
Restored RestoreRepository(const ArchiveFiles& files, const ArchivedRepository& archived,
                           const RestoreOptions& options, cluster::Node& node,
                           cluster::Repository& repository);

// Records that the restore into `repository` has stopped after an error. `source` identifies what it restores.
Status SuspendRestore(cluster::Repository& repository, const std::string& source);
// Returns whether the caller may resume a suspended restore. The source must be the same, and the
// repository must not have changed since. Only one caller gets true.
Result<bool> ClaimSuspendedRestore(cluster::Repository& repository, const std::string& source);
// Closes a new repository to clients, for a restore that refuses pushes.
Status StageRestoreIsRunning(txn::Transaction& transaction);
// Fails with kConflict if the restore into the repository `name` is running or unfinished. The
// repository may then contain purged objects, and objects of an origin.
Status CheckIsRestored(const txn::Snapshot& snapshot, const std::string& name);
// Fails with kInvalidArgument if an unfinished restore would overwrite a push to the repository.
Status CheckTakesPushes(const txn::Snapshot& snapshot, const std::string& name);

}  // namespace quorate::archive
