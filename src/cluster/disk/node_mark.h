// NodeMark is the content of a file NODE, which says to which node a volume belongs (volume_marks.h).
//
// docs/formats/data_directory.md. The functions block.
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

// The end of RocksDB's manifest, which only moves forward.
struct ManifestEnd {
  std::uint64_t file = 0;
  std::uint64_t bytes = 0;

  friend auto operator<=>(const ManifestEnd&, const ManifestEnd&) = default;
};

struct NodeMark {
  NodeIdentity identity{};
  std::uint64_t former = 0;      // The incarnation before the last rejoin.
  std::uint64_t generation = 0;  // Rises with each mark.
  // The store was durable at least up to here.
  std::uint64_t written = 0;
  ManifestEnd manifest{};
  // The addresses of the other nodes, if they have a majority without this one.
  std::vector<std::string> others{};

  std::string Encode() const;
  // kCorruption.
  static Result<NodeMark> Decode(std::string_view text);

  friend bool operator==(const NodeMark&, const NodeMark&) = default;
};

// Also true for the temporary file that a crash may leave.
bool IsNodeMarkName(std::string_view name);
bool HasNodeMark(const std::string& folder, env::FileSystem& files);
// kNotFound, kCorruption, kInternal.
Result<NodeMark> ReadNodeMark(const std::string& folder, env::FileSystem& files);
// Both are atomic and durable.
Status WriteNodeMark(const std::string& folder, const NodeMark& mark, env::FileSystem& files);
Status RemoveNodeMark(const std::string& folder, env::FileSystem& files);

}  // namespace quorate::cluster
