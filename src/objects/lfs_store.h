// LfsStore stores the bytes of one partition's LFS files, each in `lfs/<2 digits>/<id>` below the partition's root.
//
// The record in the partition's state decides whether a file exists (txn/lfs_records.h). So the bytes get their final
// name before an entry names them, and Sweep() removes the bytes that have no record:
//
//   LfsReceiver ─► QuarantinedPack ─► Copy() on the other members ─► entry ─► Install() ... Drop() ─► Sweep()
//
// After a crash, a file with its final name is complete, unless its bytes travel inline in a log entry. The log
// installs such a file again. Safe from any thread; calls may block on the disk. See docs/formats/objects.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "env/file_system.h"
#include "env/random.h"
#include "objects/pack_installer.h"

namespace quorate::objects {

// LfsReceiver receives one file, piece by piece. One thread at a time may use it. Destroying it before Finish() leaves
// nothing behind. The store must outlive it.
class LfsReceiver {
 public:
  virtual ~LfsReceiver() = default;

  // Appends bytes to the file. Fails with kInvalidArgument if they exceed the announced size, and with
  // kResourceExhausted if the disk is full.
  virtual Status Write(std::string_view bytes) = 0;
  // Returns the file, already persisted, for txn::CommitLfsFiles(). Fails with kInvalidArgument if the bytes do not
  // match the announced id or size.
  virtual Result<std::unique_ptr<QuarantinedPack>> Finish() = 0;
};

// Returns the next piece of a file from `offset` on, or an empty string at its end.
using ReadLfsPiece = std::function<Result<std::string>(std::uint64_t offset)>;

// Returns the path of a file, relative to the root of its partition.
std::string NameOfLfsFile(const Sha256Digest& id);

struct LfsSweep {
  // No restart installs the log entries up to this one again, and `is_recorded` reflects all of them.
  Lsn settled;
  std::chrono::nanoseconds now;  // The time on the monotonic clock.
  // It returns false for a file that has moved to a bucket, too.
  std::function<Result<bool>(const Sha256Digest&)> is_recorded;
  // Sweep() calls this before its first removal. It must make `settled` and the records survive a power cut.
  std::function<Status()> sync_state;
};

class LfsStore {
 public:
  // `files` and `random` must outlive the store. Files of up to `inline_bytes_max` travel in their log entry.
  LfsStore(std::string root, env::FileSystem& files, env::Random& random,
           std::size_t inline_bytes_max);
  ~LfsStore();

  LfsStore(const LfsStore&) = delete;
  LfsStore& operator=(const LfsStore&) = delete;

  // Sets a callback that runs whenever some megabytes of a file have arrived, and when such an upload is abandoned. It
  // lets other members copy the file during the upload. `tell` must not block. Set it before creating the first
  // receiver.
  void OnArriving(std::function<void(const Sha256Digest&)> tell) { on_arriving_ = std::move(tell); }

  // Returns a receiver for the file `id`. Without `size`, the receiver accepts any number of bytes.
  std::unique_ptr<LfsReceiver> NewReceiver(const Sha256Digest& id,
                                           std::optional<std::uint64_t> size);
  // Returns the same result as LfsReceiver::Finish() for a file that the store already has. Fails with kNotFound if the
  // store lacks it.
  Result<std::unique_ptr<QuarantinedPack>> Adopt(const Sha256Digest& id, std::uint64_t size);

  std::string PathOf(const Sha256Digest& id) const;
  // Reads a piece of a file whose record the caller has found. Fails with kNotFound if the file was removed since, or
  // if this replica has lost it.
  Result<std::string> Read(const Sha256Digest& id, std::uint64_t offset,
                           std::size_t size_max) const;
  // Hashes the file, and fails with kCorruption if it is missing or damaged. `on_bytes` gets the size of each piece,
  // and an error from it ends the check.
  Status Check(const Sha256Digest& id, const std::function<Status(std::size_t)>& on_bytes) const;
  // Works like Check(), and returns the checksums for an LfsPieceCheck.
  Result<std::string> Checksum(const Sha256Digest& id,
                               const std::function<Status(std::size_t)>& on_bytes) const;
  // Marks a file as lost: no other replica is known to have it intact, so clients are asked to upload it. An upload
  // replaces the bytes and leaves the mark, because one copy is not enough. Copy() and ForgetLoss() remove the mark.
  void NoteLost(const Sha256Digest& id);
  bool IsLost(const Sha256Digest& id) const;
  Status ForgetLoss(const Sha256Digest& id);

  // Sweep() removes nothing while a hold exists. Take it before the snapshot whose files must stay.
  using Hold = std::shared_ptr<const void>;
  Hold HoldAll() const { return holds_; }
  // Keeps Sweep() from removing one file, which need not be here yet. The store must outlive the hold.
  Hold HoldOne(const Sha256Digest& id);

  // These functions keep and transfer the files that are stored beside the log. They correspond to
  // ObjectStore::KeepSidePack() and the functions declared after it.
  bool Keep(const NamedPack& file);
  void KeepFor(const NamedPack& file);
  // Reads a piece for another node, also from a file that is still being uploaded. Fails with kUnavailable if the bytes
  // at `offset` have not arrived yet.
  Result<std::string> ReadForCopy(const Sha256Digest& id, std::uint64_t offset,
                                  std::size_t size_max) const;
  // Copies a file through `read`, and replaces the local file if there is one. After kUnavailable from `read`, the next
  // call continues at the same offset. At most one call may run for each file. Fails with kCorruption if the bytes do
  // not hash to the id.
  Status Copy(const NamedPack& file, const ReadLfsPiece& read);
  // Hard-links a file of another store into this one. Keep() makes the link durable.
  Status Link(const LfsStore& other, const Sha256Digest& id);
  // Works like Link(), but copies the file if the link fails, as it does between file systems.
  Status LinkOrCopy(const LfsStore& other, const Sha256Digest& id);

  // Implements PackInstaller::Install() for an LFS file. A file beside the log was durable here before its entry. If it
  // has been lost since, the call still succeeds, and the file is repaired or reported like one that is lost later.
  Status Install(Lsn lsn, const PackRecord& record);
  // Notes that the log entry `lsn` has removed the file's record. A later Sweep() removes the bytes.
  void Drop(Lsn lsn, const Sha256Digest& id);

  // Removes the parts of all interrupted copies, which may have bytes of a purged file. Copy() then begins again.
  void DiscardUnfinished();

  // Returns whether Sweep() may have work. Does not block.
  bool needs_sweep() const;
  // Returns whether the bytes of a dropped file may still be here.
  bool has_dropped() const;
  // Works like has_dropped(), but counts only the files that this opening knows of.
  bool awaits_removal() const;
  // Removes files without a record, and unfinished copies that were abandoned. At most one call may run at a time. The
  // first call lists all files, and later calls examine only the files that were added or dropped since.
  Status Sweep(const LfsSweep& sweep);

  // Returns whether Sweep() or Copy() has found files that ShareWith() has not processed yet. Does not block.
  bool needs_sharing() const;
  // Replaces each file that awaits sharing by a hard link, if a store with one of the roots `relatives` has it intact.
  // Sharing is not part of an upload, whose duration would otherwise reveal the files of other repositories. After a
  // crash or an error, each name has either the old file or the link, and the next opening tries again. At most one
  // call may run at a time.
  Status ShareWith(const std::vector<std::string>& relatives, const std::stop_token& cancelled);
  // Durably replaces a missing or damaged file by a hard link to a relative's file, or by a Copy() if no link is
  // possible. Returns whether one of the `relatives` has the file intact. `check_space` is called before each piece of
  // a copy, and its error ends the copy.
  // REQUIRES: the caller has a hold on the file, and has found its record since taking the hold.
  Result<bool> RepairFrom(const std::vector<std::string>& relatives, const Sha256Digest& id,
                          const std::stop_token& cancelled,
                          const std::function<Status()>& check_space);

 private:
  class Part;
  class Receiver;
  class Received;

  // Watch records why the bytes of a file may have to stay without a record, or may have to be removed.
  struct Watch {
    int holders = 0;
    Lsn entry{};           // The newest log entry that adds or removes the file.
    bool awaited = false;  // Another node is about to propose an entry that names it.
    bool dropped = false;
    bool durable = false;
    bool arrived = false;  // The file has new bytes, or a new record.
    std::optional<std::chrono::nanoseconds> awaited_since{};  // Set by Sweep().

    bool IsInUse(Lsn settled) const { return holders > 0 || entry > settled; }
  };
  struct Unfinished {
    std::unique_ptr<Part> part;
    std::optional<std::chrono::nanoseconds> idle_since{};  // Set by Sweep().
  };

  std::string MarkOfLoss(const Sha256Digest& id) const { return PathOf(id) + ".lost"; }
  Result<std::unique_ptr<Part>> NewPart(const Sha256Digest& id);
  Status Place(Part& part, const Sha256Digest& id);
  Result<std::string> CheckAt(const std::string& path, const Sha256Digest& id,
                              const std::function<Status(std::size_t)>& on_bytes) const;
  Result<bool> IsIntactAt(const std::string& path, const Sha256Digest& id,
                          const std::stop_token& cancelled) const;
  Result<bool> ReplaceByLink(const Sha256Digest& id, const std::vector<std::string>& relatives,
                             const std::stop_token& cancelled,
                             std::vector<std::string>& unlinkable);
  Status SyncName(const Sha256Digest& id);
  std::unique_ptr<Part> TakeUnfinished(const Sha256Digest& id);
  void Release(const Sha256Digest& id);
  Status WatchAll(const LfsSweep& sweep);
  bool IsDue(const Sha256Digest& id, const LfsSweep& sweep) const;
  void ExpireUnfinished(std::chrono::nanoseconds now);
  std::vector<Sha256Digest> ListUnused(const LfsSweep& sweep);
  Status Settle(const Sha256Digest& id, bool recorded, const LfsSweep& sweep);

  const std::string root_;
  env::FileSystem& files_;
  env::Random& random_;
  const std::size_t inline_bytes_max_;
  const Hold holds_ = std::make_shared<int>();
  std::function<void(const Sha256Digest&)> on_arriving_;

  mutable Mutex mutex_;  // The mutex is also held while a file is removed.
  bool listed_ QUORATE_GUARDED_BY(mutex_) = false;
  std::map<Sha256Digest, Watch> watched_ QUORATE_GUARDED_BY(mutex_);
  // The files that await ShareWith(). The set never exceeds the files of the store.
  std::set<Sha256Digest> unshared_ QUORATE_GUARDED_BY(mutex_);
  // The temporary paths of the uploads in progress.
  std::multimap<Sha256Digest, std::string> arriving_ QUORATE_GUARDED_BY(mutex_);
  std::map<Sha256Digest, Unfinished> unfinished_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects
