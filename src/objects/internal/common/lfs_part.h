// LfsStore::Part is an LFS file in `incoming/` while its bytes arrive. One thread at a time may use it. Destroying it
// removes the file, unless LfsStore::Place() has moved the file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/block_checksums.h"
#include "base/digest.h"
#include "base/result.h"
#include "env/file_system.h"
#include "objects/lfs_piece_check.h"
#include "objects/lfs_store.h"

namespace quorate::objects {

class LfsStore::Part {
 public:
  Part(env::FileSystem& files, std::string path, std::unique_ptr<env::WritableFile> file)
      : files_(files), path_(std::move(path)), file_(std::move(file)) {}
  ~Part() {
    file_.reset();
    static_cast<void>(files_.RemoveAll(path_));  // Opening the store empties the folder.
  }

  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;

  const std::string& path() const { return path_; }
  std::uint64_t size() const { return size_; }

  // Appends bytes, and starts their write-back in small pieces, because each sync of the log waits for the writes that
  // are in flight.
  Status Append(std::string_view bytes) {
    constexpr std::uint64_t kWriteEvery = 1 << 20;
    hasher_.Update(bytes);
    checksums_.Update(bytes);
    QUORATE_TRY(file_->Append(bytes));
    const std::uint64_t before = std::exchange(size_, size_ + bytes.size());
    return before / kWriteEvery == size_ / kWriteEvery ? Ok() : file_->WriteBehind();
  }

  // Closes the file, and returns the SHA-256 of its bytes. Call it once.
  Result<Sha256Digest> Close() {
    QUORATE_TRY(file_->Close());
    const Sha256Digest id = hasher_.Finish();
    WriteLfsChecksums(path_, ChecksumLfsSpans(id, std::move(checksums_).Finish()));
    return id;
  }

 private:
  env::FileSystem& files_;
  const std::string path_;
  std::unique_ptr<env::WritableFile> file_;
  Sha256Hasher hasher_;
  BlockChecksums checksums_{kLfsPieceBytes};
  std::uint64_t size_ = 0;
};

}  // namespace quorate::objects
