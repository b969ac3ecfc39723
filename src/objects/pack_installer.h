// These interfaces carry the objects of a push from the moment they are checked to the moment they are readable.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"

namespace quorate::objects {

// An LFS file travels like a pack.
enum class PackKind : std::uint8_t { kObjects, kLfsFile };

// PackRecord describes a pack in the log, and is equal on every replica. Small packs travel inline in the log entry.
// Large ones are stored beside the log under their digest.
struct PackRecord {
  // The digest of the pack's bytes. An inline pack is hashed as it was received, possibly thin, and any other pack
  // after it was completed.
  Sha256Digest digest;
  std::uint64_t size = 0;  // The size of the pack in bytes.
  std::uint32_t objects = 0;
  std::string inline_bytes;  // An inline pack has all its bytes here, and any other pack has none.
  PackKind kind = PackKind::kObjects;
};

// NamedPack identifies a pack beside the log, and a log entry that names it. An `entry` of 0 means that the entry has
// yet to be appended.
struct NamedPack {
  Sha256Digest digest;
  Lsn entry{};
  PackKind kind = PackKind::kObjects;

  friend bool operator==(const NamedPack&, const NamedPack&) = default;
};

// QuarantinedPack holds the data of a checked pack that no transaction has committed yet. Destroying it before
// Persist() leaves nothing behind. After Persist() a pack beside the log stays until Install(), Discard() or
// ObjectStore::DropStagedExcept(), because an entry in the log may name it.
class QuarantinedPack {
 public:
  virtual ~QuarantinedPack() = default;

  virtual const PackRecord& record() const = 0;

  // Makes a pack beside the log survive a crash, by syncing its file and its name under its digest. Does nothing for an
  // inline pack. The call must have succeeded before an entry that names the pack is appended. Blocks.
  virtual Status Persist() = 0;

  // Undoes Persist(). Call it only if no log entry can name the pack on behalf of this push: the transaction was
  // refused before it was appended, or its entry was replaced. The bytes stay if another push, or an entry, needs the
  // same pack. Does nothing for an inline pack. Blocks.
  virtual Status Discard() = 0;
};

// PackInstaller makes the objects of committed packs readable. It is called in LSN order on a strand that may block.
class PackInstaller {
 public:
  virtual ~PackInstaller() = default;

  // Hides the files that a power cut may have torn. The partition calls this whenever it is opened, before the redo,
  // which installs the packs of all entries after `durable` again.
  virtual Status BeginRedo(Lsn durable) = 0;

  // Installs the pack of the log entry `lsn`. After success, readers of this partition find every object of the pack,
  // but only Flush() and a sync make the objects durable. The call is idempotent, because entries are applied again
  // after a crash. `local` is this node's quarantine of the pack if the push arrived here, and otherwise null. Fails
  // with kCorruption if the pack is damaged, or if a pack beside the log is missing. A missing LFS file is not an error
  // (see LfsStore::Install()).
  virtual Status Install(Lsn lsn, const PackRecord& record,
                         std::unique_ptr<QuarantinedPack> local) = 0;

  // Keeps a pack beside the log until the entry of this node's log that names it is applied. Safe from any thread.
  virtual void KeepFor(const NamedPack& /*pack*/) {}

  // Removes objects on behalf of the log entry `lsn`. `names` has their raw ids, sorted and concatenated. Readers of
  // this partition do not find the objects any more, unless a later entry brings them again. The function is also
  // called for an entry that is redone.
  virtual Status Drop(Lsn lsn, std::string_view names) = 0;

  // Notes that a log entry has removed the record of an LFS file.
  virtual void DropLfsFile(Lsn /*lsn*/, const Sha256Digest& /*id*/) {}

  // Checks the log's statement that the repository began with the objects of `partition` at `lsn`. Every replica must
  // have received those objects before. Fails with kCorruption if this replica did not.
  virtual Status CheckOrigin(PartitionId partition, Lsn lsn) = 0;

  // Writes the objects that are still in memory to files, which the next sync of the file system makes durable. Returns
  // the newest log entry whose objects it has written so far. After that sync, and once that entry is applied, the
  // log need not keep the entries that were installed before this call. Safe from any thread.
  virtual Result<Lsn> Flush() = 0;
};

}  // namespace quorate::objects
