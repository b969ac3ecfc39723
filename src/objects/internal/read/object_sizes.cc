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
                  const git::PackIndex& index)
      : format_(format), files_(files), index_(index) {}

  Status Run(const std::stop_token& cancelled) {
    for (std::uint64_t first = 0; first < index_.names().count(); first += kOffsetsAtOnce) {
      const std::vector<std::uint64_t> offsets = SortedOffsets(first);
      for (auto next = offsets.begin(); next != offsets.end();) {
        if (cancelled.stop_requested()) {
          return Error(Code::kCancelled, "the check of the pack was stopped");
        }
        const auto end = std::upper_bound(next, offsets.end(), *next + kStretchBytes);
        QUORATE_TRY(ReadStretch({next, end}));
        next = end;
      }
    }
    return Ok();
  }

 private:
  std::vector<std::uint64_t> SortedOffsets(std::uint64_t first) const {
    const auto end = std::min<std::uint64_t>(first + kOffsetsAtOnce, index_.names().count());
    std::vector<std::uint64_t> offsets;
    offsets.reserve(end - first);
    for (std::uint64_t position = first; position < end; ++position) {
      offsets.push_back(index_.OffsetAt(static_cast<std::uint32_t>(position)));
    }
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
    }
    return Ok();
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
};

}  // namespace

Status ReadEntryHeads(git::ObjectFormat format, const IndexedPackFiles& files,
                      const std::stop_token& cancelled) {
  const Error unreadable(Code::kInternal, "the index of the pack cannot be read");
  const auto file = QUORATE_TRY(env::MappedFile::Open(files.index));
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(format, file->bytes());
  if (!index) {
    return unreadable;
  }
  Status read = EntryHeadReader(format, files, *index).Run(cancelled);
  return file->failed() ? Status(unreadable) : std::move(read);
}

}  // namespace quorate::objects::internal
