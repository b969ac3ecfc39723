// The packs of a store and their indexes, as files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct PackFile {
  std::string name;  // Without a suffix.
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
  bool is_shared = false;  // The file has another name, usually in a fork or its origin.
};

std::uint64_t TotalObjects(const std::vector<PackFile>& packs);
std::uint64_t CountBytes(const std::vector<PackFile>& packs);

// The packs that git sees in `directory`, ordered by name. Leaves out those that cannot be read: one
// damaged pack must not keep the others from being joined.
Result<std::vector<PackFile>> ListPacks(env::FileSystem& files, const std::string& directory);

// Ok if each object of the `old` packs is in the pack `kept`, or among `dropped`; kCorruption otherwise. Paths of
// indexes. `dropped` are raw names, in order. Reads them in pieces: memory does not grow with the number of objects.
Status CheckKeepsAll(env::FileSystem& files, git::ObjectFormat format, const std::string& kept,
                     const std::vector<std::string>& old, const std::string& dropped = {});

// For a file that ends with the checksum of its other bytes. kCorruption: it is damaged, or cannot be read.
// An env::Shortage stays one.
Status VerifyChecksum(env::FileSystem& files, git::ObjectFormat format, const std::string& path,
                      const std::function<bool()>& cancelled = {});

// Syncs a folder of an object directory. The store may be new, so this includes the folders that lead to it.
Status SyncStoreFolders(env::FileSystem& files, const std::string& folder);

// What a multi-pack-index covers.
struct MultiPackIndex {
  std::vector<std::string> packs;  // Names without a suffix.
  std::uint64_t objects = 0;
};
// Empty if there is none, or if it cannot be read.
MultiPackIndex ReadMultiPackIndex(env::FileSystem& files, const std::string& directory);

}  // namespace quorate::objects::internal
