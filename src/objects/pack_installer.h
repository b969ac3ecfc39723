// The objects of a push between the moment they are checked and the moment they are readable.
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

// A pack as the log names it, equal on every replica. Small packs travel in the entry. Large ones
// are stored beside the log under their digest.
struct PackRecord {
  // Digest of the pack's bytes: as received (possibly thin) if inline, otherwise completed.
  Sha256Digest digest;
  std::uint64_t size = 0;  // Bytes.
  std::uint32_t objects = 0;
  std::string inline_bytes;  // The whole pack if inline, else empty.
  PackKind kind = PackKind::kObjects;
};

// A pack beside the log, and an entry that names it. Without an entry: a later one may name it.
struct NamedPack {
  Sha256Digest digest;
  Lsn entry{};
  PackKind kind = PackKind::kObjects;

  friend bool operator==(const NamedPack&, const NamedPack&) = default;
};

// Quarantine: the data of a checked pack that no transaction has committed yet. Destroying it
// before Persist() leaves nothing behind. After Persist() a pack beside the log stays until
// Install(), Discard() or DropStagedExcept(), because an entry in the log may name it.
class QuarantinedPack {
 public:
  virtual ~QuarantinedPack() = default;

  virtual const PackRecord& record() const = 0;

  // Makes a side-stored pack survive a crash (fsync of file and name) under its digest. No-op for
  // an inline one. Must have succeeded before an entry that names the pack is appended. Blocks.
  virtual Status Persist() = 0;

  // Takes Persist() back. Only for a pack that no entry can name on behalf of this push: its
  // transaction was refused before it was appended, or its entry was replaced. The bytes stay if
  // another push, or an entry, needs the same pack. No-op for an inline one. Blocks.
  virtual Status Discard() = 0;
};

// Makes the objects of committed packs readable. Called in LSN order on a strand that may block.
class PackInstaller {
 public:
  virtual ~PackInstaller() = default;

  // Before a start installs the packs of all entries after `durable` again: what a power cut may
  // have torn is put out of the way.
  virtual Status BeginRedo(Lsn durable) = 0;

  // `lsn` is the entry that has the pack. After Ok() readers of this partition find every object of
  // the pack. Idempotent, because entries are applied again after a crash. `local` is this node's
  // quarantine of the pack if the push arrived here, otherwise null. Not durable by itself: see
  // Flush(). kCorruption: the pack is damaged, or a pack beside the log is missing. A missing LFS
  // file is not an error: see LfsStore::Install().
  virtual Status Install(Lsn lsn, const PackRecord& record,
                         std::unique_ptr<QuarantinedPack> local) = 0;

  // An entry of this node's log names a pack beside it, which must be there when the entry is applied. Any thread.
  virtual void KeepFor(const NamedPack& /*pack*/) {}

  // The entry `lsn` removes objects: raw names, in order. Readers of this partition do not find them any more, unless a
  // later entry brings them again. Also called for an entry that is redone.
  virtual Status Drop(Lsn lsn, std::string_view names) = 0;

  // An entry removes the record of an LFS file.
  virtual void DropLfsFile(Lsn /*lsn*/, const Sha256Digest& /*id*/) {}

  // The entry says that the repository began with the objects of another partition, which every replica got before.
  // kCorruption: this one did not.
  virtual Status CheckOrigin(PartitionId partition, Lsn lsn) = 0;

  // Writes what is still in memory to files, which the next sync of the file system makes durable.
  // Returns an entry F: after that sync, the log need not keep the entries that were installed
  // before this call, once F is applied. Any thread.
  virtual Result<Lsn> Flush() = 0;
};

}  // namespace quorate::objects
