#include "objects/internal/files/pack_files.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "env/device_error.h"
#include "env/posix/hard_link.h"
#include "git/pack/chunk_table.h"
#include "git/pack/multi_pack_file.h"
#include "git/pack/pack_format.h"
#include "objects/internal/common/name_set.h"

namespace quorate::objects::internal {
namespace {

constexpr std::string_view kIndexSuffix = ".idx";
constexpr std::uint64_t kFanoutAt = 8;  // After the index's signature and version.
constexpr std::uint64_t kFanoutBytes = std::uint64_t{256} * 4;

Error Unreadable(const std::string& index) {
  return {Code::kCorruption, "the index of a pack cannot be read: " + index};
}

Result<std::uint64_t> CountObjects(env::FileSystem& files, const std::string& index) {
  const std::string last = QUORATE_TRY(files.ReadRange(index, kFanoutAt + kFanoutBytes - 4, 4));
  if (last.size() != 4) {
    return Unreadable(index);
  }
  return std::uint64_t{ReadBigEndian32(last)};
}

// The names in an index, in ascending order.
class SortedNames {
 public:
  static Result<SortedNames> Open(env::FileSystem& files, git::ObjectFormat format,
                                  std::string index) {
    const std::uint64_t count = QUORATE_TRY(CountObjects(files, index));
    return SortedNames(files, git::RawSize(format), std::move(index), count);
  }

  // Nothing at the end. Valid until the next call.
  Result<std::optional<std::string_view>> Next() {
    if (piece_at_ == piece_.size()) {
      if (left_ == 0) {
        return std::optional<std::string_view>();
      }
      const std::uint64_t names = std::min<std::uint64_t>(left_, kNamesAtOnce);
      piece_ = QUORATE_TRY(files_->ReadRange(index_, at_, names * name_size_));
      if (piece_.size() != names * name_size_) {
        return Unreadable(index_);
      }
      at_ += piece_.size();
      left_ -= names;
      piece_at_ = 0;
    }
    piece_at_ += name_size_;
    return std::optional(std::string_view(piece_).substr(piece_at_ - name_size_, name_size_));
  }

 private:
  static constexpr std::uint64_t kNamesAtOnce = 4096;

  SortedNames(env::FileSystem& files, std::size_t name_size, std::string index, std::uint64_t count)
      : files_(&files), name_size_(name_size), index_(std::move(index)), left_(count) {}

  env::FileSystem* files_;
  std::size_t name_size_;
  std::string index_;
  std::uint64_t at_ = kFanoutAt + kFanoutBytes;
  std::uint64_t left_;  // Names that were not read.
  std::string piece_;
  std::size_t piece_at_ = 0;
};

// gitformat-pack, "multi-pack-index (MIDX) files".
Result<MultiPackIndex> Parse(env::FileSystem& files, const std::string& path) {
  constexpr std::size_t kHeaderBytes = 12;
  constexpr std::size_t kChunkCountAt = 6;
  MultiPackIndex index;
  const std::string header = QUORATE_TRY(files.ReadRange(path, 0, kHeaderBytes));
  if (header.size() != kHeaderBytes || !header.starts_with("MIDX")) {
    return Unreadable(path);
  }
  const std::size_t entries = static_cast<std::uint8_t>(header[kChunkCountAt]) + std::size_t{1};
  const std::string table =
      QUORATE_TRY(files.ReadRange(path, kHeaderBytes, entries * git::kChunkRowBytes));

  const std::optional<git::Chunk> names = git::FindChunk(table, "PNAM");
  const std::optional<git::Chunk> fanout = git::FindChunk(table, "OIDF");
  if (!names || !fanout) {
    return Unreadable(path);
  }
  const std::string last = QUORATE_TRY(files.ReadRange(path, fanout->begin + kFanoutBytes - 4, 4));
  if (last.size() != 4) {
    return Unreadable(path);
  }
  index.objects = ReadBigEndian32(last);
  index.packs = git::SplitPackNames(
      QUORATE_TRY(files.ReadRange(path, names->begin, names->end - names->begin)));
  return index;
}

}  // namespace

std::uint64_t TotalObjects(const std::vector<PackFile>& packs) {
  std::uint64_t objects = 0;
  for (const PackFile& pack : packs) {
    objects += pack.objects;
  }
  return objects;
}

std::uint64_t CountBytes(const std::vector<PackFile>& packs) {
  std::uint64_t bytes = 0;
  for (const PackFile& pack : packs) {
    bytes += pack.bytes;
  }
  return bytes;
}

Result<std::vector<PackFile>> ListPacks(env::FileSystem& files, const std::string& directory) {
  std::vector<PackFile> packs;
  for (const std::string& name : QUORATE_TRY(files.ListIfPresent(directory))) {
    if (!name.ends_with(kIndexSuffix)) {
      continue;
    }
    const std::string stem = name.substr(0, name.size() - kIndexSuffix.size());
    const Result<std::uint64_t> objects = CountObjects(files, directory + "/" + name);
    const Result<std::uint64_t> bytes = files.FileSize(directory + "/" + stem + ".pack");
    if (env::IsShortage(objects) || env::IsShortage(bytes)) {
      return env::IsShortage(objects) ? objects.error() : bytes.error();
    }
    if (objects && bytes) {
      packs.push_back({.name = stem,
                       .objects = *objects,
                       .bytes = *bytes,
                       .is_shared = env::HasOtherNames(directory + "/" + stem + ".pack")});
    }
  }
  return packs;
}

// Merges the sorted names of all old packs, and walks along the kept ones.
Status CheckKeepsAll(env::FileSystem& files, git::ObjectFormat format, const std::string& kept,
                     const std::vector<std::string>& old, const std::string& dropped) {
  const NameSet may_go(format, dropped);
  struct Source {
    SortedNames names;
    std::string next;
  };
  const auto later = [](const Source& a, const Source& b) { return a.next > b.next; };
  std::vector<Source> sources;
  const auto advance = [&](Source source) -> Status {
    const std::optional<std::string_view> next = QUORATE_TRY(source.names.Next());
    if (next) {
      source.next = std::string(*next);
      sources.push_back(std::move(source));
      std::ranges::push_heap(sources, later);
    }
    return Ok();
  };
  for (const std::string& index : old) {
    SortedNames names = QUORATE_TRY(SortedNames::Open(files, format, index));
    QUORATE_TRY(advance({.names = std::move(names), .next = {}}));
  }
  SortedNames keeps = QUORATE_TRY(SortedNames::Open(files, format, kept));
  std::string present;
  while (!sources.empty()) {
    std::ranges::pop_heap(sources, later);
    Source source = std::move(sources.back());
    sources.pop_back();
    while (present < source.next) {
      const std::optional<std::string_view> next = QUORATE_TRY(keeps.Next());
      if (!next) {
        break;
      }
      present = std::string(*next);
    }
    if (present != source.next && !may_go.Contains(source.next)) {
      return Error(Code::kCorruption, "object " + HexEncode(source.next) + " is not in " + kept);
    }
    QUORATE_TRY(advance(std::move(source)));
  }
  return Ok();
}

Status VerifyChecksum(env::FileSystem& files, git::ObjectFormat format, const std::string& path,
                      const std::function<bool()>& cancelled) {
  constexpr std::size_t kReadBytes = 256 << 10;
  git::TrailerCheck check(format);
  for (std::uint64_t at = 0; !cancelled || !cancelled(); at += kReadBytes) {
    const Result<std::string> piece = files.ReadRange(path, at, kReadBytes);
    if (env::IsShortage(piece)) {
      return piece.error();
    }
    if (!piece) {
      return Error(Code::kCorruption, piece.error().message());
    }
    check.Update(*piece);
    if (piece->size() < kReadBytes) {
      return check.Finish()
                 ? Ok()
                 : Status(Error(Code::kCorruption, path + " does not match its checksum"));
    }
  }
  return Error(Code::kCancelled, "the check was cancelled");
}

Status SyncStoreFolders(env::FileSystem& files, const std::string& folder) {
  constexpr int kLevels = 4;  // partitions/ID/objects/FOLDER
  std::filesystem::path path = folder;
  for (int level = 0; level < kLevels; ++level, path = path.parent_path()) {
    QUORATE_TRY(files.Sync(path.string()));
  }
  return Ok();
}

MultiPackIndex ReadMultiPackIndex(env::FileSystem& files, const std::string& directory) {
  Result<MultiPackIndex> index = Parse(files, directory + "/multi-pack-index");
  return index ? *std::move(index) : MultiPackIndex();
}

}  // namespace quorate::objects::internal
