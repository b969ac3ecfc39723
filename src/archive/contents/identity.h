// ArchiveIdentity makes sure that a target has the archive of this cluster, and begins one in an empty place.
//
// An archive is known by the id in its first file, however its address is spelled. A disk that is not mounted looks like an
// empty folder, so the meta partition also has the addresses at which the archive was found:
//
//   archive/id         "begins ID ADDRESS" until the first file is there, then "has ID ADDRESS"
//   archive/known/ID   the addresses of this archive. Former archives stay listed, so a cluster can return to one
//
// Each step may be repeated, also by another node. Calls block.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "archive/format/archive_files.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "env/logger.h"
#include "env/random.h"

namespace quorate::archive {

class ArchiveIdentity {
 public:
  // All references must outlive this object.
  struct Deps {
    ArchiveFiles& files;
    const cluster::Metadata& metadata;
    env::Random& random;
    env::Logger& logger;
    std::stop_token cancelled;
  };
  explicit ArchiveIdentity(Deps deps) : deps_(std::move(deps)) {}

  // Checks that `files` is the archive that the cluster writes now. Code outside the archiver uses
  // this check.
  static Status CheckIsOwn(const ArchiveFiles& files, const cluster::Metadata& metadata);

  // Returns the id of the archive that the cluster writes now, or an empty string. Blocks on the store.
  static Result<std::string> ReadRecordedId(const txn::Snapshot& meta) {
    return QUORATE_TRY(ReadRecorded(meta)).id;
  }

  // Verifies the target, and begins an archive if the target is empty and new. One thread at a time
  // may call it. Fails with kConflict if another node was faster.
  Status Check();
  // Checks that the folder still has the archive. Writers call it before and after each file, so
  // that no file is lost if the disk is unmounted meanwhile. Returns Ok for a bucket. Safe from any
  // thread.
  Status CheckMounted() const;
  // Returns the archive's id, which is empty until Check() has succeeded and constant afterwards.
  // Safe from any thread; does not block.
  std::string id() const;

 private:
  struct Recorded {
    std::optional<std::string> text{};
    bool begins = false;
    std::string id{};
    std::string address{};
  };
  static Result<Recorded> ReadRecorded(const txn::Snapshot& meta);

  Result<std::string> Begin(const txn::Snapshot& meta, const Recorded& recorded);
  Status Adopt(const std::string& found);
  Error NotThere() const;

  const Deps deps_;
  mutable Mutex mutex_;
  std::string id_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
