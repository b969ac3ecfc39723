#include "objects/internal/repack/pack_layout.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "env/posix/mapped_file.h"
#include "git/pack/delta.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

struct LaidEntry {
  std::uint64_t offset = 0;
  std::uint32_t position = 0;
  git::ObjectType type = git::ObjectType::kBlob;
  bool is_whole = false;
};

// In stored order. A damaged entry or a delta on a later one counts as a blob, which only shortens a run.
std::vector<LaidEntry> ListLaidEntries(git::ObjectFormat format, const git::PackIndex& index,
                                       std::string_view pack) {
  std::vector<LaidEntry> entries(index.names().count());
  for (std::uint32_t position = 0; position < entries.size(); ++position) {
    entries[position] = {.offset = index.OffsetAt(position), .position = position};
  }
  std::ranges::sort(entries, {}, &LaidEntry::offset);
  for (LaidEntry& entry : entries) {
    const Result<git::PackEntry> head = git::ParsePackEntry(format, pack, entry.offset);
    if (head && head->type) {
      entry.type = *head->type;
      entry.is_whole = true;
    } else if (head) {
      const auto named = head->base_id ? index.names().Find(*head->base_id) : std::nullopt;
      const std::uint64_t offset =
          named ? index.OffsetAt(*named) : head->base_at.value_or(entry.offset);
      entry.type =
          std::ranges::lower_bound(entries, std::min(offset, entry.offset), {}, &LaidEntry::offset)
              ->type;
    }
  }
  return entries;
}

std::uint64_t CountWholeBytes(const std::vector<LaidEntry>& entries, std::uint64_t pack_bytes) {
  constexpr std::uint64_t kSmallEntryBytes = 1 << 20;
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const std::uint64_t bytes =
        (i + 1 < entries.size() ? entries[i + 1].offset : pack_bytes) - entries[i].offset;
    const bool has_versions =
        entries[i].type == git::ObjectType::kTree || entries[i].type == git::ObjectType::kBlob;
    sum += entries[i].is_whole && has_versions && bytes <= kSmallEntryBytes ? bytes : 0;
  }
  return sum;
}

// Returns 0 for a damaged delta, which the repack reports.
std::uint64_t SizeAfterDelta(std::string_view stream) {
  const Result<std::string> head = git::InflateHead(stream, git::kDeltaHeadBytesMax);
  const Result<std::uint64_t> size = git::DeltaTargetSize(head ? *head : "");
  return size ? *size : 0;
}

}  // namespace

Status PackLayout::AddPack(const std::string& path, const NameSet& except) {
  const auto index_file = QUORATE_TRY(env::MappedFile::Open(path + ".idx"));
  const auto pack = QUORATE_TRY(env::MappedFile::Open(path + ".pack"));
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(format_, index_file->bytes());
  if (!index) {
    return Error(Code::kCorruption, path + ".idx cannot be read");
  }
  std::optional<git::ObjectType> previous;
  const std::vector<LaidEntry> entries = ListLaidEntries(format_, *index, pack->bytes());
  whole_bytes_ += CountWholeBytes(entries, pack->bytes().size());
  for (const LaidEntry& entry : entries) {
    runs_ += std::exchange(previous, entry.type) == entry.type ? 0U : 1U;
    if (const git::ObjectId id = index->names().At(entry.position); !except.Contains(id.raw())) {
      names_[static_cast<std::size_t>(entry.type) - 1] += id.raw();
    }
  }
  bytes_ += pack->bytes().size();
  return Ok();
}

bool PackLayout::IsScattered() const {
  constexpr std::uint64_t kManyRuns = 500;
  constexpr std::uint64_t kLongRunBytes = 16 << 10;
  return runs_ >= kManyRuns && bytes_ / runs_ < kLongRunBytes;
}

bool PackLayout::MayLackDeltas() const {
  constexpr std::uint64_t kWorthASearchBytes = 64 << 10;
  return whole_bytes_ >= kWorthASearchBytes && whole_bytes_ > bytes_ / 2;
}

std::string PackLayout::ListNames() const {
  const std::size_t size = git::RawSize(format_);
  std::string lines;
  for (const std::string_view names : names_) {
    for (std::size_t at = 0; at < names.size(); at += size) {
      lines += HexEncode(names.substr(at, size)) + "\n";
    }
  }
  return lines;
}

Result<bool> HasDeltaOfLargeFile(git::ObjectFormat format, const std::string& path,
                                 std::uint64_t bytes) {
  const auto index_file = QUORATE_TRY(env::MappedFile::Open(path + ".idx"));
  const auto pack = QUORATE_TRY(env::MappedFile::Open(path + ".pack"));
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(format, index_file->bytes());
  if (!index) {
    return Error(Code::kCorruption, path + ".idx cannot be read");
  }
  const auto any_entry = [&](const auto& matches) {
    for (std::uint32_t position = 0; position < index->names().count(); ++position) {
      const Result<git::PackEntry> entry =
          git::ParsePackEntry(format, pack->bytes(), index->OffsetAt(position));
      if (entry && matches(*entry)) {
        return true;
      }
    }
    return false;
  };
  return any_entry([&](const git::PackEntry& entry) { return entry.size > bytes / 2; }) &&
         any_entry([&](const git::PackEntry& entry) {
           return !entry.type && SizeAfterDelta(pack->bytes().substr(entry.stream_at)) > bytes;
         });
}

}  // namespace quorate::objects::internal
