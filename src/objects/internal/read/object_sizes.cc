#include "objects/internal/read/object_sizes.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "env/posix/mapped_file.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "objects/internal/read/pack_view.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint64_t kOffsetsAtOnce = 1 << 22;
// Pages stay resident while they are mapped, so each stretch of the pack gets a new mapping.
constexpr std::uint64_t kStretchBytes = 8 << 20;

class EntryHeadReader {
 public:
  EntryHeadReader(git::ObjectFormat format, const IndexedPackFiles& files,
                  const git::PackIndex& index, const OnBlobEntry& on_blob)
      : format_(format), files_(files), index_(index), on_blob_(on_blob) {}

  Result<std::uint64_t> Run(const std::stop_token& cancelled) {
    for (std::uint64_t first = 0; first < index_.names().count(); first += kOffsetsAtOnce) {
      offsets_ = SortedOffsets(first);
      may_be_blob_.clear();
      for (auto next = offsets_.begin(); next != offsets_.end();) {
        if (cancelled.stop_requested()) {
          return Error(Code::kCancelled, "the check of the pack was stopped");
        }
        const auto end = std::upper_bound(next, offsets_.end(), *next + kStretchBytes);
        QUORATE_TRY(ReadStretch({next, end}));
        next = end;
      }
    }
    return largest_;
  }

 private:
  std::vector<std::uint64_t> SortedOffsets(std::uint64_t first) const {
    const auto end = std::min<std::uint64_t>(first + kOffsetsAtOnce, index_.names().count());
    std::vector<std::uint64_t> offsets;
    offsets.reserve(end - first);
    for (std::uint64_t position = first; position < end; ++position) {
      offsets.push_back(index_.OffsetAt(static_cast<std::uint32_t>(position)));
    }
    std::erase_if(offsets, [this](std::uint64_t offset) { return offset >= files_.end; });
    std::ranges::sort(offsets);
    return offsets;
  }

  Status ReadStretch(std::span<const std::uint64_t> offsets) {
    const auto pack = QUORATE_TRY(env::MappedFile::Open(files_.pack));
    std::string_view body = pack->bytes();
    body.remove_suffix(std::min(body.size(), git::RawSize(format_)));
    for (const std::uint64_t offset : offsets) {
      const Result<git::PackEntry> entry = git::ParsePackEntry(format_, body, offset);
      const Result<std::uint64_t> size = entry ? SizeOfObject(body, *entry) : entry.error();
      if (pack->failed()) {
        return Error(Code::kInternal, "the disk cannot deliver a part of the pack");
      }
      if (!size) {
        return Error(Code::kInvalidArgument, "the server cannot read object " + NameAt(offset) +
                                                 ": " + size.error().message());
      }
      largest_ = std::max(largest_, *size);
      may_be_blob_.push_back(on_blob_ && MayBeBlob(*entry));
      if (may_be_blob_.back()) {
        on_blob_(offset, *size);
      }
    }
    return Ok();
  }

  // A delta has the type of its base, which is known if that is among the earlier of `offsets_`.
  bool MayBeBlob(const git::PackEntry& entry) const {
    if (!entry.base_at) {
      return entry.type.value_or(git::ObjectType::kBlob) == git::ObjectType::kBlob;
    }
    const auto base = static_cast<std::size_t>(std::ranges::lower_bound(offsets_, *entry.base_at) -
                                               offsets_.begin());
    return base >= may_be_blob_.size() || offsets_[base] != *entry.base_at || may_be_blob_[base];
  }

  std::string NameAt(std::uint64_t offset) const {
    for (std::uint32_t position = 0; position < index_.names().count(); ++position) {
      if (index_.OffsetAt(position) == offset) {
        return index_.names().At(position).ToHex();
      }
    }
    return "at offset " + std::to_string(offset);  // The disk has failed meanwhile.
  }

  const git::ObjectFormat format_;
  const IndexedPackFiles& files_;
  const git::PackIndex& index_;
  const OnBlobEntry& on_blob_;
  std::vector<std::uint64_t> offsets_;  // Of the entries under way, sorted.
  std::vector<bool> may_be_blob_;       // For those that were read.
  std::uint64_t largest_ = 0;
};

}  // namespace

Result<std::uint64_t> ReadEntryHeads(git::ObjectFormat format, const IndexedPackFiles& files,
                                     const std::stop_token& cancelled, const OnBlobEntry& on_blob) {
  const Error unreadable(Code::kInternal, "the index of the pack cannot be read");
  const auto file = QUORATE_TRY(env::MappedFile::Open(files.index));
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(format, file->bytes());
  if (!index) {
    return unreadable;
  }
  Result<std::uint64_t> largest = EntryHeadReader(format, files, *index, on_blob).Run(cancelled);
  return file->failed() ? Result<std::uint64_t>(unreadable) : std::move(largest);
}

}  // namespace quorate::objects::internal
