// The input is an archive: files, separated by NUL, each with its name in the first line. The
// fuzzer seals them, so that the parsers see more than a wrong digest. What is read can be written
// and read again, and the cipher notices each change of a file.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "archive/format/segment_chain.h"
#include "archive/format/server_records.h"
#include "archive/storage/cipher.h"
#include "archive/storage/storage.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/testing/pieces.h"

namespace quorate::archive {
namespace {

using Files = std::map<std::string, std::string>;

class MemoryStorage final : public Storage {
 public:
  MemoryStorage(Files& files, std::size_t piece_size) : files_(files), piece_size_(piece_size) {}

  const std::string& address() const override { return address_; }

  Status Write(const std::string& name,
               const std::function<Status(const Append&)>& write) override {
    std::string& file = files_[name];
    file.clear();
    return write([&file](std::string_view bytes) {
      file += bytes;
      return Ok();
    });
  }

  Status Read(const std::string& name, const Append& sink) const override {
    for (const std::string& piece : PiecesOf(files_.at(name), piece_size_)) {
      QUORATE_TRY(sink(piece));
    }
    return Ok();
  }

  Status Remove(const std::string& name) override {
    files_.erase(name);
    return Ok();
  }

  Status RemoveUnfinished(const std::string& /*subfolder*/) override { return Ok(); }

  Result<std::vector<ListedFile>> List(const std::string& subfolder,
                                       Sizes /*sizes*/) const override {
    const std::string prefix = subfolder.empty() ? "" : subfolder + "/";
    std::vector<ListedFile> names;
    for (const auto& [name, content] : files_) {
      if (name.starts_with(prefix)) {
        names.push_back({.name = name.substr(prefix.size()), .bytes = content.size()});
      }
    }
    return names;
  }

 private:
  const std::string address_ = "memory";
  Files& files_;
  const std::size_t piece_size_;
};

ArchiveFiles ArchiveOf(Files& files, std::optional<Cipher> cipher = std::nullopt,
                       std::size_t piece_size = 100) {
  return ArchiveFiles(std::make_unique<MemoryStorage>(files, piece_size), std::move(cipher));
}

Cipher TestCipher() {
  return Cipher::FromText(std::string(64, '7')).value();
}

void CheckSegment(const std::string& bytes) {
  Result<Segment> segment = Segment::Decode(bytes);
  if (!segment) {
    QUORATE_CHECK(segment.error().code() == Code::kCorruption);
    return;
  }
  segment->timeline = 1;  // Format 1 has none, and no writer.
  const std::string encoded = segment->Encode();
  const Result<Segment> again = Segment::Decode(encoded);
  QUORATE_CHECK(again && again->changes == segment->changes && again->Encode() == encoded);
}

// A restore follows the ranges in the names of the files.
void CheckChain(const Files& files) {
  std::vector<SegmentName> names;
  for (const auto& [text, content] : files) {
    if (const std::optional<SegmentName> name = SegmentName::Parse(text)) {
      QUORATE_CHECK(name->ToString() == text);
      names.push_back(*name);
    }
  }
  QUORATE_CHECK(SegmentChain(names).size() <= names.size());
  const Routes routes(names);
  QUORATE_CHECK(routes.Reach(Lsn{}) <= routes.last() && routes.From(routes.last()).empty());
}

std::optional<ServerRecords> Load(const ArchiveFiles& archive, std::int64_t until) {
  const Result<ServerState> state =
      LoadServerState(archive, ListManifestFiles(archive).value(), until);
  return state ? std::optional(state->records) : std::nullopt;
}

void CheckServerRecords(const ArchiveFiles& archive) {
  const std::optional<ServerRecords> oldest = Load(archive, 0);
  const std::optional<ServerRecords> newest = Load(archive, kLatest);
  if (!oldest || !newest) {
    return;
  }
  Files files;
  ArchiveFiles copy = ArchiveOf(files);
  const ManifestFileName first =
      WriteManifestFile(copy, {.unix_micros = 10, .lsn = Lsn{1}, .all = true},
                        {.changes = Difference({}, *oldest)})
          .value();
  QUORATE_CHECK(WriteManifestFile(
      copy, {.unix_micros = 20, .lsn = Lsn{2}},
      {.changes = Difference(*oldest, *newest), .follows = {.name = first.ToString()}}));
  QUORATE_CHECK(Load(copy, 19) == oldest && Load(copy, 20) == newest);
}

// `choice` decides the size of the file, which is often near the end of a piece, and its damage.
void CheckCipher(std::string plain, std::uint32_t choice) {
  constexpr std::size_t kPieceBytes = 64 << 10;
  if (choice % 16 == 0) {
    plain.resize((1 + (choice >> 4) % 2) * kPieceBytes + (choice >> 5) % 3 - 1, 'x');
  }
  Files files;
  ArchiveFiles archive = ArchiveOf(files, TestCipher(), 1 + choice % 50 + plain.size() / 50);
  QUORATE_CHECK(archive.Write("file", [&plain](const Storage::Append& to) { return to(plain); }));
  QUORATE_CHECK(archive.Read("file").value() == plain);

  const auto refuses = [&](const std::string& name, std::string bytes) {
    files[name] = std::move(bytes);
    std::string passed;  // Before the damage is noticed.
    const Status read = archive.Read(name, [&passed](std::string_view piece) {
      passed += piece;
      return Ok();
    });
    return !read && read.error().code() == Code::kCorruption && plain.starts_with(passed);
  };
  const std::string sealed = files["file"];
  const std::size_t at = (choice >> 8) % sealed.size();
  std::string flipped = sealed;
  flipped[at] = static_cast<char>(flipped[at] ^ (1 << (choice >> 29)));
  QUORATE_CHECK(refuses("file", flipped) && refuses("file", sealed.substr(0, at)));
  QUORATE_CHECK(refuses("file", sealed + '\0') && refuses("renamed", sealed));
  QUORATE_CHECK(refuses("file", plain));
  // Without its last piece, of one byte and a tag.
  QUORATE_CHECK(refuses("file", sealed.substr(0, sealed.size() - 17)));
}

void Check(std::string_view input) {
  QUORATE_CHECK(TextOfWord(Word(input)) == input && WordsOf(Word(input)).size() == 1);
  CheckCipher(std::string(input), Crc32c(input));
  Files files;
  while (!input.empty()) {
    std::string_view file = TakeUntil(input, '\0');
    const std::string name(TakeUntil(file, '\n'));
    QUORATE_CHECK(!Unseal(file) || Seal(std::string(*Unseal(file))) == file);
    files[name] = name == "quorate-archive" ? std::string(file) : Seal(std::string(file));
    CheckSegment(files[name]);
  }
  CheckChain(files);
  const ArchiveFiles archive = ArchiveOf(files);
  CheckServerRecords(archive);
  // An archive is either encrypted or not.
  const bool has_id = files.contains("quorate-archive");
  QUORATE_CHECK(!has_id || !archive.ReadId() || !ArchiveOf(files, TestCipher()).ReadId());
}

}  // namespace
}  // namespace quorate::archive

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorate::archive::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
