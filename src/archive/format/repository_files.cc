#include "archive/format/repository_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "archive/format/manifest_times.h"
#include "base/digest.h"

namespace quorate::archive {

std::string FolderOf(PartitionId partition) {
  return fmt::format("repositories/{}/", partition.value);
}

Result<std::vector<PartitionId>> ListPartitions(const ArchiveFiles& files) {
  std::vector<PartitionId> partitions;
  for (const ListedFile& folder : QUORATE_TRY(files.List("repositories"))) {
    if (const auto number = ParseNumber<std::uint64_t>(folder.name)) {
      partitions.push_back(PartitionId{*number});
    }
  }
  std::ranges::sort(partitions);
  return partitions;
}

Result<Timelines> ListTimelines(const ArchiveFiles& files, PartitionId partition,
                                Storage::Sizes sizes) {
  return TimelinesOf(QUORATE_TRY(files.List(FolderOf(partition), sizes)));
}

Result<SegmentChain> ListChain(const ArchiveFiles& files, PartitionId partition,
                               Storage::Sizes sizes) {
  const Timelines timelines = QUORATE_TRY(ListTimelines(files, partition, sizes));
  return timelines.empty() ? SegmentChain() : SegmentChain(timelines.rbegin()->second);
}

Timelines TimelinesOf(const std::vector<ListedFile>& folder) {
  const auto key = [](const SegmentName& name) {
    return std::tuple(name.timeline, name.range.after, name.range.last);
  };
  std::map<std::tuple<std::uint32_t, Lsn, Lsn>, std::uint64_t> pack_bytes;
  Timelines timelines;
  for (const ListedFile& file : folder) {
    const std::optional<SegmentName> name = SegmentName::Parse(file.name);
    if (name && name->kind == SegmentName::Kind::kPack) {
      pack_bytes[key(*name)] = file.bytes;
    } else if (name && name->is_segment()) {
      timelines[name->timeline].push_back(*name);
    }
  }
  for (auto& [timeline, segments] : timelines) {
    for (SegmentName& segment : segments) {
      segment.bytes = pack_bytes[key(segment)];
    }
  }
  return timelines;
}

Result<StoredSegment> ReadSegment(const ArchiveFiles& files, PartitionId partition,
                                  const SegmentName& name) {
  const std::string path = FolderOf(partition) + name.ToString();
  const std::string bytes = QUORATE_TRY(files.Read(path));
  Result<Segment> segment = Segment::Decode(bytes);
  if (!segment) {
    return Damaged(path, segment.error().message());
  }
  const std::string digest = DigestOfFile(bytes);
  const bool fits = (name.tag.empty() || name.tag == digest) && !segment->changes.empty() &&
                    segment->range.after == name.range.after &&
                    segment->changes.back().lsn == name.range.last;
  if (!fits) {
    return Damaged(path, "it has the contents of another file");
  }
  segment->written_unix_micros = MicrosOfSeconds(name.written);
  return StoredSegment{.segment = *std::move(segment),
                       .link = {.name = name.ToString(), .digest = digest},
                       .file_bytes = bytes.size()};
}

Result<std::optional<Segment>> ReadAnySegment(const ArchiveFiles& files, PartitionId partition,
                                              std::vector<SegmentName> names) {
  constexpr std::size_t kAttempts = 5;
  std::ranges::sort(names, std::greater(), [](const SegmentName& name) {
    return std::pair(name.range.last, name.range.after);
  });
  names.resize(std::min(names.size(), kAttempts));
  for (const SegmentName& name : names) {
    if (auto read = QUORATE_TRY(UnlessDamaged(ReadSegment(files, partition, name)))) {
      return std::optional(std::move(read->segment));
    }
  }
  return std::optional<Segment>();
}

Result<Segment> ReadFirstSegment(const ArchiveFiles& files, PartitionId partition,
                                 const std::vector<SegmentName>& names) {
  const SegmentName first = std::ranges::min(names, {}, [](const SegmentName& name) {
    return std::tuple(name.range.after, name.is_base(), name.range.last);
  });
  return QUORATE_TRY(ReadSegment(files, partition, first)).segment;
}

Status ReadPack(const ArchiveFiles& files, const SharedPack& pack,
                const ArchiveFiles::Append& sink) {
  if (!pack.path.starts_with("repositories/") || pack.path.contains("..")) {
    return Damaged(pack.path, "no pack has such a name");
  }
  Sha256Hasher hasher;
  Status taken;
  // A damaged pack is read to its end, so that the damage is reported and not what it did to the sink.
  QUORATE_TRY(files.Read(pack.path, [&](std::string_view piece) {
    hasher.Update(piece);
    taken = taken ? sink(piece) : taken;
    return Ok();
  }));
  return hasher.Finish().ToHex() == pack.digest
             ? taken
             : Status(Damaged(pack.path, "its bytes have changed"));
}

SharedPack PackOf(PartitionId partition, const Segment& segment) {
  return {.path = FolderOf(partition) + segment.pack_file, .digest = segment.pack_digest};
}

}  // namespace quorate::archive
