// DataDirectory locks a node's data directory, checks its version, and knows its layout:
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
// docs/formats/data_directory.md describes the files.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "log/log_store.h"

namespace quorate::cluster {

// In this folder of a replica's incoming/, the repair of a relative verifies a pack, even while the replica is closed.
inline constexpr std::string_view kRelinkFolder = "relink";

// Returns whether a directory without VERSION may have a file of this name, because an unfinished
// start has left it or the file system made it. Any other file means that the path is wrong.
bool MayLieInANewDirectory(const std::string& name);

// The lock is held for as long as the DataDirectory lives. Safe from any thread.
class DataDirectory {
 public:
  // Locks `path`, which is made if it does not exist, and checks its VERSION. Blocks.
  //   kAlreadyExists    another process has it open; the message says which;
  //   kInvalidArgument  another program's files, or a VERSION that this binary does not know;
  //   kCorruption       VERSION is lost or cannot be read.
  static Result<std::unique_ptr<DataDirectory>> Open(std::string path, env::FileSystem& files);

  // Opens the directory of a stopped node for inspection. It works like Open(), but creates nothing
  // and changes nothing except the lock. Fails with kNotFound if there is no bootstrapped data
  // directory.
  static Result<std::unique_ptr<DataDirectory>> OpenStopped(std::string path,
                                                            env::FileSystem& files);

  // Works like OpenStopped(), but a lost or damaged VERSION only leaves bootstrapped() false.
  static Result<std::unique_ptr<DataDirectory>> OpenForRepair(std::string path,
                                                              env::FileSystem& files);

  DataDirectory(const DataDirectory&) = delete;
  DataDirectory& operator=(const DataDirectory&) = delete;

  const std::string& path() const { return path_; }
  std::string database() const { return path_ + "/db"; }
  std::string replaced_stores() const {
    return database() + "/set-aside";
  }  // See recovery/disk_repair.h.
  std::string partitions() const { return path_ + "/partitions"; }
  std::string views() const { return path_ + "/views"; }
  // cluster/recovery/damaged_log.h describes the next two paths.
  std::string lost_writes() const { return path_ + "/lost-writes"; }
  std::string damaged_store() const { return path_ + "/damaged-store"; }
  std::string scrub() const { return path_ + "/scrub"; }  // See pack_scanner.h.
  // These two functions write and read the mark that `quorate restore` has made the directory. The
  // node of such a directory is known to be the only one. Both block.
  static Status MarkRestored(const std::string& path, env::FileSystem& files);
  bool was_restored() const;
  std::string partition(StorageId id) const { return PartitionIn(path_, id); }
  static std::string PartitionIn(const std::string& path, StorageId id);

  // Returns the data directory, and the existing folders in it that may lie on other file systems.
  // A partition's folder may lie on another one too, but is checked only when the partition is
  // opened. Blocks.
  Result<std::vector<std::string>> Places() const;

  // Returns whether VERSION exists, which means that the directory was once bootstrapped
  // completely.
  bool bootstrapped() const { return bootstrapped_; }
  // Writes VERSION durably, with the number of the oldest cluster version that this release works at, unless it has a higher
  // one. Idempotent. Blocks. REQUIRES: the store has its first records and the node's identity.
  Status MarkBootstrapped();
  // Raises VERSION for the formats that this cluster version allows (cluster_version.h). It has no
  // effect until bootstrapped(), because VERSION records that the first start is complete. Safe
  // from any thread.
  Status MarkClusterVersion(std::uint32_t version);

  // Returns the storage ids that have a directory, in ascending order. Blocks.
  Result<std::vector<StorageId>> PartitionDirectories() const;
  // Returns the storage ids that have a folder here or a log in `logs`.
  Result<std::set<StorageId>> ListStorageIds(const log::LogStore& logs) const;
  Status RemovePartition(StorageId id);

  // Renames the folder of a replica that a recovery did not choose, so that no release mistakes it
  // for a partition. Each start repeats the call. A folder that cannot be renamed, such as a mount,
  // stays. Call it before other threads use this object. Blocks.
  void MoveUnchosen(StorageId storage_id);
  // Returns the path that the folder has after MoveUnchosen().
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
  Mutex mutex_;                  // The mutex is held while VERSION is written.
  std::set<StorageId> unmoved_;  // The folders that MoveUnchosen() could not rename.
  bool bootstrapped_ = false;
  int version_ = 0;  // The number in the file VERSION.
};

// Copies a file, and syncs the copy but not its folder.
Status CopyAndSync(const std::string& from, const std::string& to, env::FileSystem& files);

}  // namespace quorate::cluster
