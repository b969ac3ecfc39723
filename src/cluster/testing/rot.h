// These helpers damage packs on disk, and find damaged packs, for tests. They work only for
// repositories with SHA-1.
#pragma once

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "env/testing/paths_below.h"
#include "git/pack/pack_format.h"

namespace quorate::cluster {

// Returns the packs of the replicas in a data directory, in order. Files may come and go meanwhile.
inline std::vector<std::filesystem::path> ListPacks(const std::string& data) {
  std::vector<std::filesystem::path> packs;
  for (const std::filesystem::path& path : env::PathsBelow(data)) {
    if (path.extension() == ".pack" && path.parent_path().filename() == "pack" &&
        path.filename().string().starts_with("pack-")) {
      packs.push_back(path);
    }
  }
  return packs;
}

// Flips one bit in the first object.
inline void Rot(const std::filesystem::path& pack) {
  constexpr std::streamoff kAt = git::kPackHeaderSize + 8;
  std::error_code gone;
  permissions(pack, std::filesystem::perms::owner_write, std::filesystem::perm_options::add, gone);
  std::fstream file(pack, std::ios::in | std::ios::out | std::ios::binary);
  const int byte = file.seekg(kAt).get();
  file.seekp(kAt).put(static_cast<char>(byte ^ 1));
}

inline bool HasRottenPack(const std::string& data) {
  return std::ranges::any_of(ListPacks(data), [](const std::filesystem::path& pack) {
    std::ifstream file(pack, std::ios::binary);
    git::TrailerCheck check(git::ObjectFormat::kSha1);
    check.Update(std::string(std::istreambuf_iterator<char>(file), {}));
    return file.is_open() && !check.Finish();
  });
}

}  // namespace quorate::cluster
