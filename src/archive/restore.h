// Brings repositories back from an archive (archiver.h), as they were after some push.
//
// Every push becomes a transaction again, with its id and its actor. Calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "archive/archive_files.h"
#include "base/result.h"
#include "cluster/node.h"
#include "git/object_id.h"

namespace quorate::archive {

// What is later is left out.
struct Until {
  std::int64_t unix_micros = std::numeric_limits<std::int64_t>::max();
  Lsn lsn{std::numeric_limits<std::uint64_t>::max()};  // Of one repository.
};

struct ArchivedRepository {
  std::string name;
  PartitionId partition;
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string default_branch;
};
// Those that existed then, in the order of names. Fails like LoadServerRecords().
Result<std::vector<ArchivedRepository>> ListRepositories(const ArchiveFiles& files,
                                                         const Until& until);

// kInvalidArgument: `until` is before the first change of the repository, or names an entry that is not archived.
Status CheckUntil(const ArchiveFiles& files, const ArchivedRepository& archived,
                  const Until& until);

struct Restored {
  std::size_t changes = 0;
  Lsn last{};  // In the repository that was archived.
  std::int64_t unix_micros = 0;
  // Why it ended before `until`: kCorruption, for a damaged archive, with the name of the file. What precedes is
  // restored.
  Status end{};
};
// Tells the followers of the repository, such as webhooks, that the entries up to `upto` are no news.
using SkipChanges = std::function<Status(Lsn upto)>;
// Fills a new repository with what an archived one had. Every file that it reads is verified, and so are the
// references at the end of a segment. It may be repeated after an error. It calls `skip` before and after
// the changes. `on_step` gets lines for people.
Restored RestoreRepository(const ArchiveFiles& files, const ArchivedRepository& archived,
                           const Until& until, cluster::Repository& repository,
                           const SkipChanges& skip,
                           const std::function<void(std::string_view)>& on_step);

// Gives a node without users those of the archive, with their tokens, grants, webhooks and hooks.
Status RestoreAccess(const ArchiveFiles& files, const Until& until, cluster::Node& node,
                     std::int64_t now_unix_micros);

}  // namespace quorate::archive
