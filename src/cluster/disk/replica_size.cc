#include "cluster/disk/replica_size.h"

#include <filesystem>
#include <vector>

#include "env/posix/hard_link.h"
#include "objects/lfs_store.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {

Result<ReplicaSize> MeasureReplica(env::FileSystem& files, const std::string& objects,
                                   const txn::Snapshot& state, bool may_share) {
  ReplicaSize size;
  const auto add = [&size, may_share](const std::string& path, std::uint64_t bytes) {
    size.bytes += bytes;
    size.shared += may_share && env::HasOtherNames(path) ? bytes : 0;
  };
  const std::string root = std::filesystem::path(objects).parent_path().string() + "/";
  QUORATE_TRY(txn::ForEachLfsFile(state, [&](const txn::LfsFile& file) {
    if (!file.is_in_bucket()) {
      add(root + objects::NameOfLfsFile(file.id), file.size);
    }
    return Ok();
  }));
  const std::string packs = objects + "/pack/";
  if (!files.Exists(packs)) {
    return size;
  }
  for (const std::string& name : QUORATE_TRY(files.List(packs))) {
    if (const Result<std::uint64_t> bytes = files.FileSize(packs + name); bytes) {
      add(packs + name, *bytes);
      size.has_packs = true;
    } else if (bytes.error().code() != Code::kNotFound) {
      return bytes.error();
    }
  }
  return size;
}

ReplicaSize MeasureFolder(env::FileSystem& files, const std::string& path) {
  const Result<std::vector<std::string>> names = files.List(path);
  if (!names) {
    const Result<std::uint64_t> size = files.FileSize(path);
    const std::uint64_t bytes = size ? *size : 0;
    return {.bytes = bytes, .shared = env::HasOtherNames(path) ? bytes : 0};
  }
  ReplicaSize sum;
  for (const std::string& name : *names) {
    const ReplicaSize size = MeasureFolder(files, path + "/" + name);
    sum.bytes += size.bytes;
    sum.shared += size.shared;
  }
  return sum;
}

}  // namespace quorate::cluster
