// VolumeMarks ties the volumes of a data directory to each other, so that a starting node notices a
// volume that is missing, older than the others, or another node's.
//
//   DATA/partitions/NODE        the node, and how far its store was durable
//   DATA/NODE                   a second such mark, in case both other volumes are lost
//   DATA/partitions/<id>/NODE   in each replica that lies on another file system
//   a record in the store       which marks were durable
//
// Each side records only what was durable on the other one before. So after a crash at any point, neither looks older
// than it should be. docs/decisions/0038-volumes-vouch-for-each-other.md.
//
// Safe from any thread; calls block on the disks.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/disk_fault.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/node_mark.h"
#include "kv/write_numbers.h"
#include "log/log_store.h"

namespace quorate::cluster {

// MarkedStore refers to an open store whose records are loaded.
struct MarkedStore {
  const kv::Store& store;
  const kv::WriteNumbers& writes;
  const log::LogStore& logs;
  LocalRecords& records;
};

class VolumeMarks {
 public:
  using Finding = Result<std::optional<DiskFault>>;

  // Reads the marks. Both arguments outlive the VolumeMarks.
  VolumeMarks(const DataDirectory& data, env::FileSystem& files);

  // Checks the files of the store against the marks. Call it before RocksDB may write, because
  // RocksDB deletes the tables that its manifest does not name.
  std::optional<DiskFault> CheckStoreFiles() const;
  // Compares the marks with the store, and returns the gravest fault. Changes nothing. Call it
  // before the first Write().
  Finding Compare(const MarkedStore& store) const;
  // Returns the node that the marks name, for use when its store is lost. Returns nullopt if there
  // are no marks, or if they disagree.
  std::optional<NodeIdentity> owner() const;
  // Forgets how far the store was durable, so that the store no longer counts as older than the
  // marks.
  void ForgetWrites();

  // These two functions get and set NodeMark::others. The setter returns whether the addresses have
  // changed.
  std::vector<std::string> others() const;
  bool SetOthers(std::vector<std::string> others);
  // Notes a further volume. `path` is one of Volumes::MountPoints().
  void NoteVolume(const std::string& path);
  // Brings the marks up to date. REQUIRES: Compare() has found no fault, or the fault was dealt with.
  Status Write(const MarkedStore& store);

 private:
  std::optional<DiskFault> FindForeign(const NodeIdentity& identity,
                                       const MarkRecord& record) const;
  Finding CompareObjects(const MarkedStore& store, const MarkRecord& record) const;
  Finding CheckStoreIsNew(const MarkedStore& store) const;
  bool HadStore() const;
  Status WriteMounts(const NodeMark& mark, const MarkRecord& before, const MarkRecord& after)
      QUORATE_REQUIRES(writing_);
  Result<NodeMark> NextMark(const MarkedStore& store) const;
  NodeMark Known() const;

  const DataDirectory& data_;
  env::FileSystem& files_;
  // The marks of DATA and of DATA/partitions, as the constructor found them.
  const Result<NodeMark> of_root_;
  const Result<NodeMark> of_partitions_;

  Mutex writing_;  // This mutex is held during Write(), and is locked before mutex_.
  // The last mark that this process has written.
  std::optional<NodeMark> written_ QUORATE_GUARDED_BY(writing_);
  std::set<StorageId> mounts_ QUORATE_GUARDED_BY(writing_);

  mutable Mutex mutex_;
  NodeMark known_ QUORATE_GUARDED_BY(mutex_);  // The basis of the next mark.
};

}  // namespace quorate::cluster
