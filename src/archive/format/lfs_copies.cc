#include "archive/format/lfs_copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/format/words.h"
#include "base/bytes.h"
#include "git/object/lfs_pointer.h"
#include "txn/changes.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kLfsFolder = "lfs/";
constexpr std::string_view kMarksFolder = "lfs/expiring/";
constexpr std::string_view kClaimHeading = "quorate claim 1";
constexpr std::string_view kMarkHeading = "quorate expiring 1";
constexpr std::size_t kLfsFolderDigits = 2;

std::string NewMarkPath(std::int64_t running_seconds) {
  std::random_device random;
  return fmt::format("{}{}.{:08x}{:08x}", kMarksFolder, running_seconds, random(), random());
}

// The lines of a claim or mark after the first.
Result<std::vector<std::string>> ReadSealedList(const ArchiveFiles& files, const std::string& path,
                                                std::string_view heading) {
  const std::string bytes = QUORATE_TRY(files.Read(path));
  const Result<std::string_view> whole = Unseal(bytes);
  std::string_view text = whole ? *whole : "";
  if (TakeLine(text) != heading) {
    return Damaged(path, "it is damaged, or was written by a newer release");
  }
  std::vector<std::string> lines;
  while (!text.empty()) {
    lines.emplace_back(TakeLine(text));
  }
  return lines;
}

}  // namespace

std::string LfsCopy::path() const {
  return fmt::format("{}{}.{}", LfsFolderOf(stem), stem, number);
}

std::optional<LfsCopy> LfsCopy::Parse(std::string_view name) {
  const std::vector<std::string_view> parts = WordsOf(name, '.');
  if (parts.size() != 2 || !git::ParseLfsId(parts[0]) || parts[1].starts_with('0')) {
    return std::nullopt;
  }
  const auto number = ParseNumber<std::uint32_t>(parts[1]);
  return number ? std::optional(LfsCopy{.stem = std::string(parts[0]), .number = *number})
                : std::nullopt;
}

std::string LfsFolderOf(std::string_view stem) {
  return fmt::format("{}{}/", kLfsFolder, stem.substr(0, kLfsFolderDigits));
}

Result<std::vector<std::string>> ListLfsFolders(const ArchiveFiles& files) {
  std::vector<std::string> folders;
  for (const ListedFile& folder : QUORATE_TRY(files.List(std::string(kLfsFolder)))) {
    if (folder.name.size() == kLfsFolderDigits && HexDecode(folder.name)) {
      folders.push_back(LfsFolderOf(folder.name));
    }
  }
  return folders;
}

Result<std::vector<LfsCopy>> ListLfsCopies(const ArchiveFiles& files, const std::string& folder,
                                           Storage::Sizes sizes) {
  std::vector<LfsCopy> copies;
  for (const ListedFile& file : QUORATE_TRY(files.List(folder, sizes))) {
    if (std::optional<LfsCopy> copy = LfsCopy::Parse(file.name);
        copy && LfsFolderOf(copy->stem) == folder) {
      copy->bytes = file.bytes;
      copies.push_back(*std::move(copy));
    }
  }
  return copies;
}

Status FindLfsCopies(const ArchiveFiles& files, const std::set<Sha256Digest>& ids,
                     const OnLfsCopies& visit) {
  std::map<std::string, std::vector<Sha256Digest>> by_folder;
  for (const Sha256Digest& id : ids) {
    by_folder[LfsFolderOf(files.StemOf(id))].push_back(id);
  }
  for (const auto& [folder, some] : by_folder) {
    std::map<std::string, std::vector<LfsCopy>> by_stem;
    for (const LfsCopy& copy : QUORATE_TRY(ListLfsCopies(files, folder))) {
      by_stem[copy.stem].push_back(copy);
    }
    for (const Sha256Digest& id : some) {
      QUORATE_TRY(visit(id, by_stem[files.StemOf(id)]));
    }
  }
  return Ok();
}

Status CheckLfsCopy(const ArchiveFiles& files, const LfsCopy& copy) {
  Sha256Hasher hasher;
  QUORATE_TRY(files.Read(copy.path(), [&hasher](std::string_view piece) {
    hasher.Update(piece);
    return Ok();
  }));
  return files.StemOf(hasher.Finish()) == copy.stem
             ? Ok()
             : Status(Damaged(copy.path(), "its bytes have changed"));
}

std::set<Sha256Digest> LfsFilesOf(const Segment& segment) {
  std::set<Sha256Digest> ids;
  for (const txn::CommittedChange& change : segment.changes) {
    for (const txn::CommittedChange::LfsMove& move : change.lfs) {
      const std::optional<Sha256Digest> id = txn::IdOfLfsFileKey(move.key);
      if (id && move.after && !segment.lacking_lfs.contains(move.key)) {
        ids.insert(*id);
      }
    }
  }
  return ids;
}

std::string EncodeClaim(const std::set<Sha256Digest>& ids) {
  std::string text = fmt::format("{}\n", kClaimHeading);
  for (const Sha256Digest& id : ids) {
    text += id.ToHex() + "\n";
  }
  return Seal(std::move(text));
}

Result<std::set<Sha256Digest>> ReadClaim(const ArchiveFiles& files, const std::string& path) {
  std::set<Sha256Digest> ids;
  for (const std::string& line : QUORATE_TRY(ReadSealedList(files, path, kClaimHeading))) {
    const std::optional<Sha256Digest> id = git::ParseLfsId(line);
    if (!id) {
      return Damaged(path, "a line is not an id");
    }
    ids.insert(*id);
  }
  return ids;
}

Result<std::string> WriteMark(ArchiveFiles& files, const std::vector<ListedFile>& copies,
                              std::int64_t running_seconds) {
  std::string text = fmt::format("{}\n", kMarkHeading);
  for (const ListedFile& copy : copies) {
    text += copy.name + "\n";
  }
  std::string path = NewMarkPath(running_seconds);
  QUORATE_TRY(files.Write(path, Seal(std::move(text))));
  return path;
}

Result<std::set<std::string>> ReadMarks(const ArchiveFiles& files) {
  const std::string folder(kMarksFolder);
  std::set<std::string> marked;
  for (const ListedFile& file : QUORATE_TRY(files.List(folder))) {
    const auto lines = ReadSealedList(files, folder + file.name, kMarkHeading);
    if (lines) {
      marked.insert(lines->begin(), lines->end());
    } else if (std::ranges::count(QUORATE_TRY(files.List(folder)), file.name, &ListedFile::name) >
               0) {
      return lines.error();  // Otherwise its run has ended meanwhile.
    }
  }
  return marked;
}

Status RemoveOldMarks(ArchiveFiles& files, std::int64_t running_seconds, std::chrono::seconds age) {
  const std::string folder(kMarksFolder);
  for (const ListedFile& file : QUORATE_TRY(files.List(folder))) {
    const auto written = ParseNumber<std::int64_t>(WordsOf(file.name, '.').front());
    const bool is_ahead = written && *written > running_seconds + age.count();
    if (is_ahead) {
      const std::string bytes = QUORATE_TRY(files.Read(folder + file.name));
      QUORATE_TRY(files.Write(NewMarkPath(running_seconds), bytes));
    }
    const bool is_old = written && *written < running_seconds - age.count();
    QUORATE_TRY(is_ahead || is_old ? files.Remove(folder + file.name) : Ok());
  }
  return Ok();
}

Status RemoveUnfinishedLfsCopies(ArchiveFiles& files) {
  for (const std::string& folder : QUORATE_TRY(ListLfsFolders(files))) {
    QUORATE_TRY(files.RemoveUnfinished(folder));
  }
  return Ok();
}

}  // namespace quorate::archive
