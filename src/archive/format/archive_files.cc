#include "archive/format/archive_files.h"

#include <fmt/format.h>

#include <algorithm>

#include "archive/format/words.h"
#include "archive/storage/folder.h"
#include "env/device_error.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kMarker = "quorate-archive";
// The formats. An encrypted archive has the fingerprint of its key.
constexpr int kFormerPlain = 1;
constexpr int kFormerEncrypted = 2;
constexpr int kPlain = 3;
constexpr int kEncrypted = 4;

// Returns whether another attempt, or other credentials, may still read the file.
bool IsAboutStorage(const Error& error) {
  const Code code = error.code();
  return IsBucketFailure(error) || env::IsShortage(error) || code == Code::kUnavailable ||
         code == Code::kInvalidArgument || code == Code::kCancelled;
}

}  // namespace

Result<std::optional<Cipher>> ReadKeyOf(const ArchivePlace& place, env::FileSystem& files) {
  if (place.key_file.empty()) {
    return std::optional<Cipher>();
  }
  Result<Cipher> read = Cipher::FromText(QUORATE_TRY(files.ReadFile(place.key_file)));
  if (!read) {
    return std::move(read).error().Wrap(place.key_file);
  }
  return std::optional(*std::move(read));
}

Result<std::unique_ptr<Storage>> OpenStorage(const ArchivePlace& place, env::FileSystem& files,
                                             std::string writer, std::stop_token cancelled) {
  if (IsBucket(place.target)) {
    return OpenBucket(place.target, place.bucket, files, std::move(cancelled));
  }
  if (place.target.contains("://")) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("{}: a target is a folder, or a bucket (s3://BUCKET/PREFIX)", place.target));
  }
  return std::unique_ptr<Storage>(
      std::make_unique<Folder>(place.target, files, std::move(writer), std::move(cancelled)));
}

Result<ArchiveFiles> ArchiveFiles::Open(const ArchivePlace& place, env::FileSystem& files,
                                        std::string writer, std::stop_token cancelled) {
  std::optional<Cipher> cipher = QUORATE_TRY(ReadKeyOf(place, files));
  return ArchiveFiles(
      QUORATE_TRY(OpenStorage(place, files, std::move(writer), std::move(cancelled))),
      std::move(cipher));
}

Result<std::string> ArchiveFiles::ReadId() const {
  const std::vector<ListedFile> names = QUORATE_TRY(List(""));
  if (std::ranges::count(names, kMarker, &ListedFile::name) == 0) {
    const bool empty = std::ranges::all_of(
        names, [](const ListedFile& file) { return file.name == "lost+found"; });
    return empty ? Result<std::string>("")
                 : Error(Code::kInvalidArgument,
                         fmt::format("{} has other files; a new archive needs an empty location",
                                     address()));
  }
  std::string text;
  QUORATE_TRY(storage_->Read(std::string(kMarker), [&text](std::string_view bytes) {
    text += bytes;
    return Ok();
  }));
  return CheckId(text);
}

Status ArchiveFiles::CheckIsThere() const {
  const Result<std::string> id = ReadId();
  if (id && !id->empty()) {
    return Ok();
  }
  return Error(Code::kUnavailable, fmt::format("the archive in {} cannot be read any more{}",
                                               address(), id ? "" : ": " + id.error().message()));
}

Result<std::string> ArchiveFiles::CheckId(std::string_view text) const {
  const auto fail = [this](std::string_view why) {
    return Error(Code::kInvalidArgument, fmt::format("the archive in {} {}", address(), why));
  };
  const bool whole = text.ends_with('\n');
  const std::vector<std::string_view> words = WordsOf(text.substr(0, text.size() - 1));
  const int format = words.size() >= 4 ? ParseNumber<int>(words[2]).value_or(0) : 0;
  const bool plain = words.size() == 4 && (format == kPlain || format == kFormerPlain);
  const bool encrypted = words.size() == 5 && (format == kEncrypted || format == kFormerEncrypted);
  if (!whole || !text.starts_with("quorate archive ") || (!plain && !encrypted)) {
    return fail(
        format > kEncrypted
            ? "was written by a newer release"
            : "has a damaged file quorate-archive; docs/formats/archive.md describes its one line");
  }
  if (encrypted && !cipher_) {
    return fail("is encrypted: name the file with its key");
  }
  if (plain && cipher_) {
    return fail("is not encrypted, and has no key; to encrypt, start a new archive");
  }
  std::string id(words[3]);
  if (encrypted && words[4] != cipher_->Fingerprint(id)) {
    return fail("has another key");
  }
  return id;
}

// This file is not encrypted, so that a reader without the key gets a clear error.
Status ArchiveFiles::WriteId(const std::string& id) {
  const std::string text =
      cipher_ ? fmt::format("quorate archive {} {} {}\n", kEncrypted, id, cipher_->Fingerprint(id))
              : fmt::format("quorate archive {} {}\n", kPlain, id);
  return storage_->Write(std::string(kMarker),
                         [&text](const Append& append) { return append(text); });
}

Status ArchiveFiles::Write(const std::string& name,
                           const std::function<Status(const Append&)>& write) {
  return WriteLarge(
      name, []() -> Result<std::uint64_t> { return std::uint64_t{0}; }, write);
}

Status ArchiveFiles::WriteLarge(const std::string& name, const Storage::EstimateBytes& estimate,
                                const std::function<Status(const Append&)>& write) {
  if (!cipher_) {
    return storage_->WriteLarge(name, estimate, write);
  }
  return storage_->WriteLarge(name, estimate, [&](const Append& append) -> Status {
    Cipher::Encryption encryption(*cipher_, name, append);
    QUORATE_TRY(write([&encryption](std::string_view bytes) { return encryption.Write(bytes); }));
    return encryption.Finish();
  });
}

Status ArchiveFiles::Read(const std::string& name, const Append& sink) const {
  return Read(name, sink, Cipher::Decryption::OnDamage::kFails);
}

Status ArchiveFiles::ReadUnauthenticated(const std::string& name, const Append& sink) const {
  return Read(name, sink, Cipher::Decryption::OnDamage::kPassesOn);
}

Status ArchiveFiles::Read(const std::string& name, const Append& sink,
                          Cipher::Decryption::OnDamage on_damage) const {
  Status taken;
  const Append take = [&](std::string_view bytes) { return taken = sink(bytes); };
  const auto read = [&]() -> Status {
    if (!cipher_) {
      return storage_->Read(name, take);
    }
    Cipher::Decryption decryption(*cipher_, name, take, on_damage);
    QUORATE_TRY(storage_->Read(
        name, [&decryption](std::string_view bytes) { return decryption.Write(bytes); }));
    return decryption.Finish();
  };
  Status done = read();
  if (done || !taken || IsAboutStorage(done.error())) {
    return done;
  }
  return Damaged(name,
                 done.error().code() == Code::kNotFound ? "it is missing" : done.error().message());
}

Result<std::string> ArchiveFiles::Read(const std::string& name) const {
  std::string text;
  QUORATE_TRY(Read(name, [&text](std::string_view bytes) {
    text += bytes;
    return Ok();
  }));
  return text;
}

Error Damaged(std::string_view file, std::string_view what) {
  return Error(Code::kCorruption, fmt::format("{}: {}", file, what));
}

}  // namespace quorate::archive
