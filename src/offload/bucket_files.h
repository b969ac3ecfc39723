// BucketFiles reads and writes the copies of LFS files in a bucket or a shared folder (docs/formats/lfs-bucket.md).
//
// Safe from any thread; calls block. Errors of a sink or a producer pass unchanged. Other errors are:
//   kCorruption   the copy is missing or has other bytes. A lost mount looks the same, so ask Ownership first
//   kUnavailable  the storage has failed or refused, and archive::IsBucketFailure() is true
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/bucket_access.h"
#include "archive/format/lfs_copies.h"
#include "base/digest.h"
#include "base/result.h"
#include "txn/lfs_records.h"

namespace quorate::offload {

// The unit of encryption, of reads for downloads, and of the cache. It is part of the format.
inline constexpr std::size_t kBlockBytes = 4 << 20;

using Copy = archive::LfsCopy;
using Append = archive::Storage::Append;

// Returns the last part of the copy's path, which Copy::Parse() accepts.
std::string NameOf(const Copy& copy);

class BucketFiles {
 public:
  // Works like archive::ArchiveFiles::Open().
  static Result<BucketFiles> Open(const archive::ArchivePlace& place, env::FileSystem& files,
                                  std::string writer = "", std::stop_token cancelled = {});

  const std::string& address() const { return storage_->address(); }
  bool is_folder() const { return !archive::IsBucket(address()); }
  // Gives access to the files that are never encrypted, and to listings.
  archive::ArchiveFiles& plain() { return plain_; }
  // Returns a word that identifies the key without revealing it, or "-".
  std::string FingerprintFor(const std::string& id) const {
    return cipher_ ? cipher_->Fingerprint(id) : "-";
  }

  std::string StemOf(const Sha256Digest& id) const {
    return cipher_ ? cipher_->Disguise(id.ToHex()) : id.ToHex();
  }
  Copy CopyOf(const txn::LfsFile& file) const {
    return {.stem = StemOf(file.id), .number = file.copy};
  }
  // Returns the size of the copy of a file with `size` bytes.
  std::uint64_t StoredSize(std::uint64_t size) const;

  // Writes or replaces the copy `file.copy`. If the bytes have another id, it fails with kCorruption and changes nothing.
  Status Write(const txn::LfsFile& file, const archive::ProduceBytes& produce);
  // Checks the id after `sink` has received the last byte.
  Status Read(const Copy& copy, const Append& sink) const;
  // Works like Read(), and returns the checksums of the blocks.
  Result<std::string> Verify(const Copy& copy, const Append& sink) const;
  // Checks the block against its checksum in `file`, because only the whole file can be checked against its id.
  Result<std::string> ReadBlock(const txn::LfsFile& file, std::uint64_t block) const;
  // Returns false for a missing copy, too.
  Result<bool> HasRightSize(const txn::LfsFile& file) const;
  // Returns nullopt if a small file without encryption does not exist.
  Result<std::optional<std::string>> ReadPlain(const std::string& name) const;
  Result<std::vector<Copy>> ListCopiesOf(const std::vector<Sha256Digest>& ids) const;
  Result<std::string> SignLink(const Copy& copy, std::chrono::sys_seconds now,
                               std::chrono::seconds lifetime) const {
    return storage_->SignLink(copy.path(), now, lifetime);
  }

 private:
  BucketFiles(std::unique_ptr<archive::Storage> storage, std::optional<archive::Cipher> cipher)
      : storage_(storage.get()), plain_(std::move(storage)), cipher_(std::move(cipher)) {}

  archive::Storage* storage_;  // plain_ owns it.
  archive::ArchiveFiles plain_;
  std::optional<archive::Cipher> cipher_;
};

}  // namespace quorate::offload
