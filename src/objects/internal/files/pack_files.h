// These functions list and verify the files of a store's packs and indexes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct PackFile {
  std::string name;  // The name has no suffix.
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
  bool is_shared = false;  // The file has another hard link, usually in a fork or its origin.
};

std::uint64_t TotalObjects(const std::vector<PackFile>& packs);
std::uint64_t CountBytes(const std::vector<PackFile>& packs);

// Returns the packs that Git sees in `directory`, ordered by name. Leaves out those that cannot be read, because one
// damaged pack must not keep the others from being repacked.
Result<std::vector<PackFile>> ListPacks(env::FileSystem& files, const std::string& directory);

// Checks that each object of the `old` packs is in the pack `kept` or among `dropped`, and fails with kCorruption
// otherwise. `kept` and `old` are paths of pack indexes, and `dropped` has sorted raw ids. Reads the indexes in pieces,
// so memory does not grow with the number of objects.
Status CheckKeepsAll(env::FileSystem& files, git::ObjectFormat format, const std::string& kept,
                     const std::vector<std::string>& old, const std::string& dropped = {});

// Verifies a file that ends with the checksum of its other bytes. Fails with kCorruption if the file is damaged or
// cannot be read, but passes on an env::Shortage unchanged.
Status VerifyChecksum(env::FileSystem& files, git::ObjectFormat format, const std::string& path,
                      const std::function<bool()>& cancelled = {});

// Syncs a folder of an object directory. The store may be new, so this includes the folders that lead to it.
Status SyncStoreFolders(env::FileSystem& files, const std::string& folder);

// MultiPackIndex describes the packs that a multi-pack-index file covers.
struct MultiPackIndex {
  std::vector<std::string> packs;  // The names of the packs, without a suffix.
  std::uint64_t objects = 0;
};
// Reads the multi-pack index in `directory`. The result is empty if there is none, or if it cannot be read.
MultiPackIndex ReadMultiPackIndex(env::FileSystem& files, const std::string& directory);

}  // namespace quorate::objects::internal
