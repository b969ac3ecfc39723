// NodeMark is the content of a file NODE, which says to which node a volume belongs (volume_marks.h).
//
// docs/formats/data_directory.md describes the file. The functions block.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "env/file_system.h"

namespace quorate::cluster {

// ManifestEnd is the position of the end of RocksDB's manifest, which only moves forward.
struct ManifestEnd {
  std::uint64_t file = 0;
  std::uint64_t bytes = 0;

  friend auto operator<=>(const ManifestEnd&, const ManifestEnd&) = default;
};

struct NodeMark {
  NodeIdentity identity{};
  std::uint64_t former = 0;      // The incarnation before the last rejoin.
  std::uint64_t generation = 0;  // The generation rises with each mark.
  // The store was durable at least up to this write number, and up to this end of the manifest.
  std::uint64_t written = 0;
  ManifestEnd manifest{};
  // The addresses of the other nodes, if they have a majority without this one.
  std::vector<std::string> others{};

  std::string Encode() const;
  // Parses a mark. Fails with kCorruption if the text is malformed.
  static Result<NodeMark> Decode(std::string_view text);

  friend bool operator==(const NodeMark&, const NodeMark&) = default;
};

// Returns whether `name` is the name of a mark, or of the temporary file that a crash may leave.
bool IsNodeMarkName(std::string_view name);
bool HasNodeMark(const std::string& folder, env::FileSystem& files);
// Reads the mark in `folder`. Fails with kNotFound, kCorruption or kInternal.
Result<NodeMark> ReadNodeMark(const std::string& folder, env::FileSystem& files);
// Writing and removing a mark are both atomic and durable.
Status WriteNodeMark(const std::string& folder, const NodeMark& mark, env::FileSystem& files);
Status RemoveNodeMark(const std::string& folder, env::FileSystem& files);

}  // namespace quorate::cluster
