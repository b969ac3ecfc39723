#include "offload/bucket_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>

#include "base/block_checksums.h"

namespace quorate::offload {
namespace {

using archive::Cipher;

// Blockwise encrypts or decrypts each block on its own, so that a reader can begin at any of them. Without a cipher it
// passes the bytes on.
template <class Coder>
class Blockwise {
 public:
  Blockwise(const std::optional<Cipher>& cipher, std::string path, std::uint64_t block_bytes,
            Append sink, std::uint64_t first = 0)
      : cipher_(cipher),
        path_(std::move(path)),
        block_bytes_(block_bytes),
        sink_(std::move(sink)),
        block_(first) {}

  Status Write(std::string_view bytes) {
    if (!cipher_) {
      return sink_(bytes);
    }
    while (!bytes.empty()) {
      if (!coder_) {
        coder_.emplace(*cipher_, fmt::format("{} {}", path_, block_++), sink_);
        left_ = block_bytes_;
      }
      const std::string_view part = bytes.substr(0, left_);
      bytes.remove_prefix(part.size());
      left_ -= part.size();
      QUORATE_TRY(coder_->Write(part));
      QUORATE_TRY(left_ == 0 ? Finish() : Ok());
    }
    return Ok();
  }

  Status Finish() {
    QUORATE_TRY(coder_ ? coder_->Finish() : Ok());
    coder_.reset();
    return Ok();
  }

 private:
  const std::optional<Cipher>& cipher_;
  const std::string path_;
  const std::uint64_t block_bytes_;
  const Append sink_;
  std::uint64_t block_;
  std::uint64_t left_ = 0;
  std::optional<Coder> coder_;
};

bool Contradicts(std::string_view checksums, std::uint64_t block, std::string_view bytes) {
  return (block + 1) * BlockChecksums::kBytes <= checksums.size() &&
         !checksums.substr(block * BlockChecksums::kBytes)
              .starts_with(ChecksumBlocks(bytes, kBlockBytes));
}

Error AsStorageFailure(const Error& error) {
  return archive::AsBucketFailure(Error(Code::kUnavailable, error.message()));
}

Error AsReadFailure(const Copy& copy, const Error& error) {
  return error.code() == Code::kNotFound
             ? Error(Code::kCorruption, copy.path() + " is missing in the LFS bucket")
             : AsStorageFailure(error);
}

Error HasOtherBytes(const Copy& copy) {
  return {Code::kCorruption, copy.path() + " is damaged in the LFS bucket"};
}

}  // namespace

std::string NameOf(const Copy& copy) {
  return fmt::format("{}.{}", copy.stem, copy.number);
}

Result<BucketFiles> BucketFiles::Open(const archive::ArchivePlace& place, env::FileSystem& files,
                                      std::string writer, std::stop_token cancelled) {
  std::optional<Cipher> cipher = QUORATE_TRY(archive::ReadKeyOf(place, files));
  return BucketFiles(
      QUORATE_TRY(archive::OpenStorage(place, files, std::move(writer), std::move(cancelled))),
      std::move(cipher));
}

std::uint64_t BucketFiles::StoredSize(std::uint64_t size) const {
  const std::uint64_t rest = size % kBlockBytes;
  return cipher_ ? size / kBlockBytes * Cipher::SealedSize(kBlockBytes) +
                       (rest == 0 ? 0 : Cipher::SealedSize(rest))
                 : size;
}

Status BucketFiles::Write(const txn::LfsFile& file, const archive::ProduceBytes& produce) {
  const std::string path = CopyOf(file).path();
  Status stored = Ok();
  Status produced = Ok();
  const auto fill = [&](const Append& append) -> Status {
    Sha256Hasher hasher;
    Blockwise<Cipher::Encryption> sealer(
        cipher_, path, kBlockBytes, [&](std::string_view bytes) { return stored = append(bytes); });
    QUORATE_TRY(produce([&](std::string_view bytes) {
      hasher.Update(bytes);
      return sealer.Write(bytes);
    }));
    if (hasher.Finish() != file.id) {
      return Error(Code::kCorruption,
                   fmt::format("the bytes of LFS file {} have changed", file.id.ToHex()));
    }
    return sealer.Finish();
  };
  const Status written = storage_->Replace(
      path, [&]() -> Result<std::uint64_t> { return StoredSize(file.size); },
      [&](const Append& append) { return produced = fill(append); });
  QUORATE_TRY(stored ? produced : Status(AsStorageFailure(stored.error())));
  return written ? Ok() : Status(AsStorageFailure(written.error()));
}

Status BucketFiles::Read(const Copy& copy, const Append& sink) const {
  Sha256Hasher hasher;
  Status taken = Ok();
  Status opened = Ok();
  Blockwise<Cipher::Decryption> opener(cipher_, copy.path(), StoredSize(kBlockBytes),
                                       [&](std::string_view bytes) {
                                         hasher.Update(bytes);
                                         return taken = sink(bytes);
                                       });
  const Status read = storage_->Read(
      copy.path(), [&](std::string_view bytes) { return opened = opener.Write(bytes); });
  if (!read && opened) {
    return AsReadFailure(copy, read.error());
  }
  const bool is_authentic = opened && opener.Finish();
  QUORATE_TRY(taken);
  return is_authentic && StemOf(hasher.Finish()) == copy.stem ? Ok() : Status(HasOtherBytes(copy));
}

Result<std::string> BucketFiles::Verify(const Copy& copy, const Append& sink) const {
  BlockChecksums checksums(kBlockBytes);
  QUORATE_TRY(Read(copy, [&](std::string_view bytes) {
    checksums.Update(bytes);
    return sink(bytes);
  }));
  return std::move(checksums).Finish();
}

Result<std::string> BucketFiles::ReadBlock(const txn::LfsFile& file, std::uint64_t block) const {
  const Copy copy = CopyOf(file);
  const std::size_t size = std::min<std::uint64_t>(kBlockBytes, file.size - block * kBlockBytes);
  Result<std::string> stored =
      storage_->ReadRange(copy.path(), block * StoredSize(kBlockBytes), StoredSize(size));
  if (!stored || stored->size() != StoredSize(size)) {
    return stored ? HasOtherBytes(copy) : AsReadFailure(copy, stored.error());
  }
  if (!cipher_) {  // A cipher authenticates each block itself.
    return Contradicts(file.checksums, block, *stored) ? HasOtherBytes(copy) : std::move(stored);
  }
  std::string bytes;
  bytes.reserve(size);
  const auto take = [&bytes](std::string_view piece) {
    bytes += piece;
    return Ok();
  };
  Blockwise<Cipher::Decryption> opener(cipher_, copy.path(), stored->size(), take, block);
  QUORATE_TRY(opener.Write(*stored) ? Ok() : Status(HasOtherBytes(copy)));
  return bytes;
}

Result<bool> BucketFiles::HasRightSize(const txn::LfsFile& file) const {
  const Result<std::string> end =
      storage_->ReadRange(CopyOf(file).path(), StoredSize(file.size) - 1, 2);
  if (!end && end.error().code() != Code::kNotFound) {
    return AsStorageFailure(end.error());
  }
  return end && end->size() == 1;
}

Result<std::optional<std::string>> BucketFiles::ReadPlain(const std::string& name) const {
  constexpr std::size_t kBytesMax = 4096;
  Result<std::string> text = storage_->ReadRange(name, 0, kBytesMax);
  if (!text && text.error().code() != Code::kNotFound) {
    return AsStorageFailure(text.error());
  }
  return text ? std::optional(*std::move(text)) : std::nullopt;
}

Result<std::vector<Copy>> BucketFiles::ListCopiesOf(const std::vector<Sha256Digest>& ids) const {
  std::set<std::string> stems;
  std::set<std::string> folders;
  for (const Sha256Digest& id : ids) {
    folders.insert(archive::LfsFolderOf(*stems.insert(StemOf(id)).first));
  }
  std::vector<Copy> copies;
  for (const std::string& folder : folders) {
    for (Copy& copy : QUORATE_TRY(archive::ListLfsCopies(plain_, folder))) {
      if (stems.contains(copy.stem)) {
        copies.push_back(std::move(copy));
      }
    }
  }
  return copies;
}

}  // namespace quorate::offload
