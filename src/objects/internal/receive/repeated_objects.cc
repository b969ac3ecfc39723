#include "objects/internal/receive/repeated_objects.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <numeric>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "env/posix/mapped_file.h"
#include "git/pack/pack_writer.h"
#include "objects/internal/receive/buffered_sink.h"

namespace quorate::objects::internal {
namespace {

// Returns the position of each object's entry with the shortest chain of deltas. The kept base of a
// kept delta then has a shorter chain than the delta, so no cycle arises.
std::vector<std::uint32_t> ChooseEntries(const std::deque<git::ScannedEntry>& entries) {
  std::vector<std::uint32_t> kept(entries.size());
  std::ranges::iota(kept, 0U);
  std::ranges::sort(kept, {}, [&entries](std::uint32_t position) {
    return std::tuple(entries[position].id, entries[position].depth, position);
  });
  const auto repeats =
      std::ranges::unique(kept, {}, [&entries](std::uint32_t one) { return entries[one].id; });
  kept.erase(repeats.begin(), repeats.end());
  std::ranges::sort(kept);
  return kept;
}

// A delta names its base by id, because the kept entry of the base may come later.
std::string NewHead(const git::ScannedPack& pack, const git::ScannedEntry& entry,
                    const git::PackEntry& head) {
  if (head.type) {
    return git::EntryHead(static_cast<int>(*head.type), head.size);
  }
  const git::ObjectId& base = head.base_id ? *head.base_id : pack.entries[entry.base].id;
  return git::EntryHead(git::kReferenceDelta, head.size) + std::string(base.raw());
}

}  // namespace

Status RemoveRepeats(env::FileSystem& files, const std::string& path, git::ScannedPack& pack) {
  const auto old = QUORATE_TRY(env::MappedFile::Open(path));
  const std::string draft = path + ".draft";
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(ForClient(files.NewFile(draft)));
  git::PackHasher hasher(pack.format);
  BufferedSink sink([&](std::string_view bytes) {
    hasher.Update(bytes);
    return file->Append(bytes);
  });
  const std::vector<std::uint32_t> kept = ChooseEntries(pack.entries);
  QUORATE_TRY(sink.Add(git::PackHead(static_cast<std::uint32_t>(kept.size()))));
  std::deque<git::ScannedEntry> entries;
  std::uint64_t end = git::kPackHeaderSize;
  for (const std::uint32_t position : kept) {
    git::ScannedEntry& entry = entries.emplace_back(pack.entries[position]);
    const std::string_view bytes =
        old->bytes().substr(entry.offset, pack.EndOf(position) - entry.offset);
    if (git::Crc32(bytes) != entry.crc) {
      return Error(Code::kInternal, "the disk has changed a part of the pack");
    }
    const git::PackEntry parsed = QUORATE_TRY(git::ParsePackEntry(
        pack.format, git::PackEntryBytes{bytes, entry.offset}, pack.limits.padding));
    const std::string head = NewHead(pack, entry, parsed);
    const std::string_view stream = bytes.substr(parsed.stream_at - entry.offset);
    entry.offset = std::exchange(end, end + head.size() + stream.size());
    entry.crc = git::Crc32(stream, git::Crc32(head));
    QUORATE_TRY(sink.Add(head));
    QUORATE_TRY(sink.Add(stream));
  }
  QUORATE_TRY(sink.Flush());
  QUORATE_TRY(ForClient(file->Append(hasher.Finish())));
  QUORATE_TRY(ForClient(file->Close()));
  pack.entries = std::move(entries);
  pack.end = end;
  return files.Rename(draft, path);
}

}  // namespace quorate::objects::internal
