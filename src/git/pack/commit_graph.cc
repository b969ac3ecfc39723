#include "git/pack/commit_graph.h"

#include <utility>

#include "base/bytes.h"
#include "git/pack/chunk_table.h"

namespace quorate::git {
namespace {

// A record has the tree, two parents, and the generation with the date.
constexpr std::size_t kRecordBytesAfterTree = 16;

}  // namespace

bool CommitGraph::Add(std::string_view file) {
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
  layers_.push_back({.names = *names, .records = records, .edges = bytes_of("EDGE")});
  checksums_ += file.substr(file.size() - hash_size);
  return true;
}

std::optional<CommitLinks> CommitGraph::Find(const ObjectId& id) const {
  for (auto layer = layers_.rbegin(); layer != layers_.rend(); ++layer) {
    if (const std::optional<std::uint32_t> position = layer->names.Find(id)) {
      return Read(*layer, *position);
    }
  }
  return std::nullopt;
}

std::optional<CommitLinks> CommitGraph::Read(const Layer& layer, std::uint32_t position) const {
  constexpr std::uint32_t kNoParent = 0x70000000;
  constexpr std::uint32_t kFlag = 1U << 31;  // In a record: see `edges`. There: the last parent.
  constexpr std::uint64_t kDateMask = (std::uint64_t{1} << 34) - 1;
  const std::size_t hash_size = RawSize(format_);
  const std::string_view record =
      layer.records.substr(position * (hash_size + kRecordBytesAfterTree));
  CommitLinks commit{.tree = *ObjectId::FromRaw(format_, record.substr(0, hash_size)),
                     .date = ReadBigEndian64(record.substr(hash_size + 8)) & kDateMask};
  const std::uint32_t first = ReadBigEndian32(record.substr(hash_size));
  const std::uint32_t second = ReadBigEndian32(record.substr(hash_size + 4));
  if (first == kNoParent) {
    return commit;
  }
  if (!AddParent(first, commit)) {
    return std::nullopt;
  }
  if (second < kFlag) {
    return second == kNoParent || AddParent(second, commit) ? std::optional(std::move(commit))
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

// Commits are numbered through all layers.
bool CommitGraph::AddParent(std::uint32_t number, CommitLinks& commit) const {
  for (const Layer& layer : layers_) {
    if (number < layer.names.count()) {
      commit.parents.push_back(layer.names.At(number));
      return true;
    }
    number -= layer.names.count();
  }
  return false;
}

}  // namespace quorate::git
