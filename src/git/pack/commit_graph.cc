#include "git/pack/commit_graph.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "git/pack/chunk_table.h"
#include "git/pack/path_filter.h"

namespace quorate::git {
namespace {

// A record has the tree, two parents, and the generation with the date.
constexpr std::size_t kRecordBytesAfterTree = 16;
constexpr std::uint32_t kNoGraphParent = 0x70000000;
constexpr int kGraphDateBits = 34;
constexpr std::uint64_t kGraphDateMask = (std::uint64_t{1} << kGraphDateBits) - 1;

}  // namespace

bool CommitGraph::Add(std::string_view file, std::function<bool()> has_failed) {
  constexpr std::size_t kHeaderBytes = 8;
  const std::size_t hash_size = RawSize(format_);
  if (file.size() < kHeaderBytes + hash_size || !file.starts_with("CGPH\1") ||
      file[5] != (format_ == ObjectFormat::kSha1 ? 1 : 2)) {
    return false;
  }
  const std::size_t rows = static_cast<std::uint8_t>(file[6]) + std::size_t{1};
  const std::string_view table = file.substr(kHeaderBytes, rows * kChunkRowBytes);
  const auto bytes_of = [&](std::string_view id) {
    const std::optional<Chunk> chunk = FindChunk(table, id);
    return chunk && chunk->end <= file.size() ? file.substr(chunk->begin, chunk->end - chunk->begin)
                                              : "";
  };
  const std::optional<NameTable> names =
      NameTable::Parse(format_, bytes_of("OIDF"), bytes_of("OIDL"));
  const std::string_view records = bytes_of("CDAT");
  if (!names || records.size() / (hash_size + kRecordBytesAfterTree) < names->count() ||
      bytes_of("BASE") != checksums_) {
    return false;
  }
  Layer layer{.names = *names,
              .records = records,
              .edges = bytes_of("EDGE"),
              .has_failed = std::move(has_failed)};
  layer.SetFilters(bytes_of("BIDX"), bytes_of("BDAT"));
  for (std::uint32_t position = 0; position < names->count(); ++position) {
    filters_ += layer.FilterAt(position).empty() ? 0 : 1;
  }
  commits_ += names->count();
  layers_.push_back(std::move(layer));
  checksums_ += file.substr(file.size() - hash_size);
  return true;
}

// The data begins with the version of the hash, the number of probes, and the bits that the writer has spent per path.
void CommitGraph::Layer::SetFilters(std::string_view index, std::string_view data) {
  constexpr std::size_t kHeaderBytes = 12;
  constexpr std::uint32_t kProbesMax = 64;
  if (index.size() / 4 != names.count() || data.size() < kHeaderBytes) {
    return;
  }
  filter_version = ReadBigEndian32(data);
  filter_probes = ReadBigEndian32(data.substr(4));
  if ((filter_version == 1 || filter_version == 2) && filter_probes <= kProbesMax) {
    filter_ends = index;
    filter_bits = data.substr(kHeaderBytes);
  }
}

// Empty if the filter was not computed, or its bounds are malformed.
std::string_view CommitGraph::Layer::FilterAt(std::uint32_t position) const {
  if (filter_ends.empty()) {
    return {};
  }
  const std::size_t at = std::size_t{position} * 4;
  const std::uint32_t begin = at == 0 ? 0 : ReadBigEndian32(filter_ends.substr(at - 4));
  const std::uint32_t end = ReadBigEndian32(filter_ends.substr(at));
  return begin <= end && end <= filter_bits.size() ? filter_bits.substr(begin, end - begin) : "";
}

CommitGraph::Place CommitGraph::PlaceOf(const ObjectId& id) const {
  for (auto layer = layers_.rbegin(); layer != layers_.rend(); ++layer) {
    if (const std::optional<std::uint32_t> position = layer->names.Find(id)) {
      return {&*layer, *position};
    }
  }
  return {};
}

// Commits are numbered through all layers.
CommitGraph::Place CommitGraph::PlaceOf(std::uint32_t number) const {
  for (const Layer& layer : layers_) {
    if (number < layer.names.count()) {
      return {&layer, number};
    }
    number -= layer.names.count();
  }
  return {};
}

std::optional<CommitLinks> CommitGraph::Find(const ObjectId& id) const {
  const Place place = PlaceOf(id);
  return place.layer != nullptr ? Read(*place.layer, place.position) : std::nullopt;
}

ObjectId CommitGraph::SkipUnchanged(const ObjectId& id, const MayChange& may_change,
                                    std::uint64_t date_min, std::uint32_t commits_max) const {
  Place place = PlaceOf(id);
  if (place.layer == nullptr) {
    return id;
  }
  const std::size_t hash_size = RawSize(format_);
  for (std::uint64_t child_generation = std::numeric_limits<std::uint64_t>::max();; --commits_max) {
    const Layer& layer = *place.layer;
    const std::string_view bits = layer.FilterAt(place.position);
    const std::string_view links =
        layer.records.substr(place.position * (hash_size + kRecordBytesAfterTree) + hash_size);
    const std::uint64_t age = ReadBigEndian64(links.substr(8));
    const std::uint64_t generation = age >> kGraphDateBits;
    if (generation >= std::exchange(child_generation, generation)) {
      return id;  // A malformed file must not lead the caller in a circle.
    }
    const Place parent = PlaceOf(ReadBigEndian32(links));
    if (commits_max == 0 || parent.layer == nullptr || (age & kGraphDateMask) < date_min ||
        may_change(PathFilter(bits, layer.filter_version, layer.filter_probes))) {
      break;
    }
    place = parent;
  }
  const ObjectId reached = place.layer->names.At(place.position);
  // Zeros look like a filter without changes.
  const auto has_failed = [](const Layer& layer) { return layer.has_failed && layer.has_failed(); };
  return std::ranges::any_of(layers_, has_failed) ? id : reached;
}

std::optional<CommitLinks> CommitGraph::Read(const Layer& layer, std::uint32_t position) const {
  constexpr std::uint32_t kFlag = 1U << 31;  // In a record: see `edges`. There: the last parent.
  const std::size_t hash_size = RawSize(format_);
  const std::string_view record =
      layer.records.substr(position * (hash_size + kRecordBytesAfterTree));
  CommitLinks commit{.tree = *ObjectId::FromRaw(format_, record.substr(0, hash_size)),
                     .date = ReadBigEndian64(record.substr(hash_size + 8)) & kGraphDateMask};
  const std::uint32_t first = ReadBigEndian32(record.substr(hash_size));
  const std::uint32_t second = ReadBigEndian32(record.substr(hash_size + 4));
  if (first == kNoGraphParent) {
    return commit;
  }
  if (!AddParent(first, commit)) {
    return std::nullopt;
  }
  if (second < kFlag) {
    return second == kNoGraphParent || AddParent(second, commit) ? std::optional(std::move(commit))
                                                                 : std::nullopt;
  }
  for (std::size_t at = std::size_t{second - kFlag} * 4; at + 4 <= layer.edges.size(); at += 4) {
    const std::uint32_t edge = ReadBigEndian32(layer.edges.substr(at));
    if (!AddParent(edge & ~kFlag, commit)) {
      break;
    }
    if (edge >= kFlag) {
      return commit;
    }
  }
  return std::nullopt;
}

bool CommitGraph::AddParent(std::uint32_t number, CommitLinks& commit) const {
  const Place place = PlaceOf(number);
  if (place.layer != nullptr) {
    commit.parents.push_back(place.layer->names.At(place.position));
  }
  return place.layer != nullptr;
}

}  // namespace quorate::git
