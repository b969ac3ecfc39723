// ArchiveFiles gives writers and readers access to the id and the files of an archive. It encrypts
// the files if the archive has a key.
//
// Safe from any thread; calls block. Calls fail like Storage, except that a missing or unreadable
// file gives kCorruption with the file's name.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/storage/bucket.h"
#include "archive/storage/cipher.h"
#include "archive/storage/storage.h"
#include "base/digest.h"
#include "env/file_system.h"

namespace quorate::archive {

struct ArchivePlace {
  std::string target{};  // A folder, or s3://BUCKET/PREFIX.
  // The file with the key (Cipher::FromText()), or empty if the archive is not encrypted.
  std::string key_file{};
  BucketOptions bucket{};
};

// The two parts of a place. They fail with kInvalidArgument if the target or the key is malformed.
Result<std::optional<Cipher>> ReadKeyOf(const ArchivePlace& place, env::FileSystem& files);
Result<std::unique_ptr<Storage>> OpenStorage(const ArchivePlace& place, env::FileSystem& files,
                                             std::string writer, std::stop_token cancelled);

class ArchiveFiles {
 public:
  using Append = Storage::Append;

  // Opens `place` without checking that an archive exists there. folder.h describes `files`,
  // `writer` and `cancelled`. Fails with kInvalidArgument if the target or the key is malformed.
  static Result<ArchiveFiles> Open(const ArchivePlace& place, env::FileSystem& files,
                                   std::string writer = "", std::stop_token cancelled = {});
  explicit ArchiveFiles(std::unique_ptr<Storage> storage,
                        std::optional<Cipher> cipher = std::nullopt)
      : storage_(std::move(storage)), cipher_(std::move(cipher)) {}

  const std::string& address() const { return storage_->address(); }
  bool is_encrypted() const { return cipher_.has_value(); }

  // Returns the id of the archive, or an empty string if there is no archive yet. Fails with
  // kInvalidArgument if the target has other files, or the archive was written by a newer release
  // or has another key.
  Result<std::string> ReadId() const;
  // Fails with kUnavailable unless the archive's id can be read. A reader calls this before it
  // reports damage, because a lost mount or the error page of a proxy makes every file look
  // damaged.
  Status CheckIsThere() const;
  Status WriteId(const std::string& id);

  // Returns the name stem of the copies of an LFS file. An encrypted archive disguises the id,
  // which would reveal its contents.
  std::string StemOf(const Sha256Digest& id) const {
    return cipher_ ? cipher_->Disguise(id.ToHex()) : id.ToHex();
  }

  // The following methods work like the methods of Storage with the same names.
  Status Write(const std::string& name, const std::function<Status(const Append&)>& write);
  Status WriteLarge(const std::string& name, const Storage::EstimateBytes& estimate,
                    const std::function<Status(const Append&)>& write);
  Status Read(const std::string& name, const Append& sink) const;
  Result<std::string> Read(const std::string& name) const;
  // Salvages a file after Read() has failed. One wrong byte of an encrypted file gives one wrong
  // byte of the result. The result is not authenticated.
  Status ReadUnauthenticated(const std::string& name, const Append& sink) const;
  Status Write(const std::string& name, std::string_view bytes) {
    return Write(name, [bytes](const Append& append) { return append(bytes); });
  }
  Status Remove(const std::string& name) { return storage_->Remove(name); }
  Result<bool> KeepsVersions() const { return storage_->KeepsVersions(); }
  Status RemoveUnfinished(const std::string& subfolder) {
    return storage_->RemoveUnfinished(subfolder);
  }
  Result<std::vector<ListedFile>> List(const std::string& subfolder,
                                       Storage::Sizes sizes = Storage::Sizes::kOmitted) const {
    return storage_->List(subfolder, sizes);
  }
  Result<std::vector<ListedFile>> ListAfter(const std::string& subfolder,
                                            const std::string& after) const {
    return storage_->ListAfter(subfolder, after);
  }

 private:
  Status Read(const std::string& name, const Append& sink,
              Cipher::Decryption::OnDamage on_damage) const;
  Result<std::string> CheckId(std::string_view text) const;

  std::unique_ptr<Storage> storage_;
  std::optional<Cipher> cipher_;
};

// Returns a kCorruption error that names the file.
Error Damaged(std::string_view file, std::string_view what);

// Returns nullopt if `read` has failed with kCorruption, and passes other errors on.
template <class T>
Result<std::optional<T>> UnlessDamaged(Result<T> read) {
  if (!read && read.error().code() == Code::kCorruption) {
    return std::optional<T>();
  }
  return std::optional<T>(QUORATE_TRY(std::move(read)));
}

}  // namespace quorate::archive
