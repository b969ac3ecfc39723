// ArchiveFiles is an archive as its writers and readers see it: files, encrypted if it has a key, and an id.
//
// Safe from any thread; calls block. Errors are those of its Storage, except that a file which is missing or cannot be
// read is kCorruption, with its name.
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
  std::string target{};    // A folder, or s3://BUCKET/PREFIX.
  std::string key_file{};  // Cipher::FromText(); empty: it is not encrypted.
  BucketOptions bucket{};
};

class ArchiveFiles {
 public:
  using Append = Storage::Append;

  // Does not look whether there is an archive. Folder describes `files`, `writer` and `cancelled`.
  // kInvalidArgument: no archive can be there, or the key is none.
  static Result<ArchiveFiles> Open(const ArchivePlace& place, env::FileSystem& files,
                                   std::string writer = "", std::stop_token cancelled = {});
  explicit ArchiveFiles(std::unique_ptr<Storage> storage,
                        std::optional<Cipher> cipher = std::nullopt)
      : storage_(std::move(storage)), cipher_(std::move(cipher)) {}

  const std::string& address() const { return storage_->address(); }
  bool is_encrypted() const { return cipher_.has_value(); }

  // The id of the archive here; empty: there is none yet. kInvalidArgument: there are other files, the archive was
  // written by a newer release, or has another key.
  Result<std::string> ReadId() const;
  // Before a reader accepts damage: a lost mount or the page of a proxy lets every file look damaged. kUnavailable.
  Status CheckIsThere() const;
  Status WriteId(const std::string& id);

  // Names the copies of an LFS file. The id would show what an encrypted archive has.
  std::string StemOf(const Sha256Digest& id) const {
    return cipher_ ? cipher_->Disguise(id.ToHex()) : id.ToHex();
  }

  // As in Storage.
  Status Write(const std::string& name, const std::function<Status(const Append&)>& write);
  Status WriteLarge(const std::string& name, const Storage::EstimateBytes& estimate,
                    const std::function<Status(const Append&)>& write);
  Status Read(const std::string& name, const Append& sink) const;
  Result<std::string> Read(const std::string& name) const;
  // For a rescue after Read() has failed: a wrong byte of an encrypted file is one wrong byte of the result. Nothing
  // authenticates that result.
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

// kCorruption, with the name of the file.
Error Damaged(std::string_view file, std::string_view what);

}  // namespace quorate::archive
