// DataDirectory: DATA as files: its lock, its version, and what lies where.
//
//   LOCK                 flock()ed while a node runs; holds its process id
//   VERSION              "quorate data N"; written last when a directory is bootstrapped
//   NODE                 the mark of the node (volume_marks.h)
//   db/                  the ordered store
//   partitions/<id>/     objects of a partition (objects::ObjectStore)
//   views/               rendered views for child processes; every start empties it
//
// db/, partitions/ and each partitions/<id>/ may be a mount or a symbolic link, hence lie on
// another file system.
//
// docs/formats/data_directory.md.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::cluster {

// Whether a directory without VERSION may have this file: an unfinished start has left it, or the file system made it. Any
// other file means that the path is wrong.
bool MayLieInANewDirectory(const std::string& name);

// Safe from any thread. The lock is held as long as it lives.
class DataDirectory {
 public:
  // Locks `path`, which is made if it does not exist, and checks its VERSION. Blocks.
  //   kAlreadyExists    another process has it open; the message says which;
  //   kInvalidArgument  another program's files, or a VERSION that this binary does not know;
  //   kCorruption       VERSION is lost or cannot be read.
  static Result<std::unique_ptr<DataDirectory>> Open(std::string path, env::FileSystem& files);

  // The same for a directory whose node is stopped, to look at it: makes nothing, changes nothing
  // but the lock. kNotFound: there is no bootstrapped data directory.
  static Result<std::unique_ptr<DataDirectory>> OpenStopped(std::string path,
                                                            env::FileSystem& files);

  // Like OpenStopped(), but a lost or damaged VERSION only leaves founded() false.
  static Result<std::unique_ptr<DataDirectory>> OpenForRepair(std::string path,
                                                              env::FileSystem& files);

  DataDirectory(const DataDirectory&) = delete;
  DataDirectory& operator=(const DataDirectory&) = delete;

  const std::string& path() const { return path_; }
  std::string database() const { return path_ + "/db"; }
  std::string replaced_stores() const {
    return database() + "/set-aside";
  }  // recovery/disk_repair.h
  std::string partitions() const { return path_ + "/partitions"; }
  std::string views() const { return path_ + "/views"; }
  // Both: cluster/recovery/damaged_log.h.
  std::string lost_writes() const { return path_ + "/lost-writes"; }
  std::string damaged_store() const { return path_ + "/damaged-store"; }
  std::string scrub() const { return path_ + "/scrub"; }  // pack_scanner.h
  // `quorate restore` has made the directory, so its node is known to be the only one. Both block.
  static Status MarkRestored(const std::string& path, env::FileSystem& files);
  bool was_restored() const;
  std::string partition(StorageId id) const { return PartitionIn(path_, id); }
  static std::string PartitionIn(const std::string& path, StorageId id);

  // The data directory, and the folders in it that may lie on other file systems, as far as they
  // exist. A partition's folder may, too: it is looked at when the partition is opened. Blocks.
  Result<std::vector<std::string>> Places() const;

  // VERSION is there: the directory was bootstrapped completely once.
  bool bootstrapped() const { return bootstrapped_; }
  // Writes VERSION durably, with the number of the oldest cluster version that this release works at, unless it has a higher
  // one. Idempotent. Blocks. REQUIRES: the store has its first records and the node's identity.
  Status MarkBootstrapped();
  // Raises VERSION for the formats that this cluster version allows (cluster_version.h). Any thread. Has no effect until
  // bootstrapped(): VERSION says that the first start is complete.
  Status MarkClusterVersion(std::uint32_t version);

  // Partitions that have a directory, ascending. Blocks.
  Result<std::vector<StorageId>> PartitionDirectories() const;
  Status RemovePartition(StorageId id);

  // Gives the folder of a replica that a recovery did not choose a name that no release takes for a partition. Each start
  // repeats it. A folder that cannot be renamed, such as a mount, stays. Blocks. Before other threads use this object.
  void MoveUnchosen(StorageId storage_id);
  // Where that folder is afterwards.
  std::string unchosen(StorageId storage_id) const;

 private:
  DataDirectory(std::string path, env::FileSystem& files, std::unique_ptr<env::FileLock> lock)
      : path_(std::move(path)), files_(files), lock_(std::move(lock)) {}

  Status Check();
  Status CheckIsNew() const;
  Status Prepare();
  Status RaiseVersion(int version);

  const std::string path_;
  env::FileSystem& files_;
  const std::unique_ptr<env::FileLock> lock_;
  Mutex mutex_;                  // Held while VERSION is written.
  std::set<StorageId> unmoved_;  // By MoveUnchosen().
  bool bootstrapped_ = false;
  int version_ = 0;  // That of VERSION.
};

}  // namespace quorate::cluster
