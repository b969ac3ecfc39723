// StoreCopy fills a new store with all objects of a store on another node.
//
// If this node has an older store of the same partition, the new one gets second names for its packs,
// and only the objects that they lack are sent:
//
//   link the old packs ─► compare names ─► have the others packed ─► copy that pack ─► check its names
//
// Objects are compared, not files, because each node joins its packs by itself. All files are copied
// if there is no older store, or if most is missing. An older store with an object that the other one lacks
// counts as a relative. The derived indexes come from the same store as the packs (index_copy.h).
//
// A fork or origin on this node provides the packs that the source has under the same name. If the source has packed
// the same objects differently, the packs of such relatives take the place of the older store (family_files.h).
//
// One thread at a time; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "env/random.h"
#include "objects/family_files.h"
#include "objects/object_store.h"
#include "objects/store_source.h"

namespace quorate::objects {

struct StoreCopyOptions {
  std::string to;  // Where the new store has its objects.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  // The older store, which is sound and outlives the copy. May be null.
  ObjectStore* old = nullptr;
  // Object directories of related repositories on this node, the closest first.
  std::vector<std::string> relatives{};
  std::function<bool()> cancelled{};
  // Bytes of the files that are being copied.
  std::function<void(std::uint64_t done, std::uint64_t all)> on_progress{};
  bool checks = true;  // False only for an injected bug.
};

class StoreCopy {
 public:
  // `files` and `random` outlive it.
  StoreCopy(StoreCopyOptions options, env::FileSystem& files, env::Random& random);

  // Afterwards every object of `source` is in the new store, and durable. After an error another call
  // continues, also with another source of the same partition. Each file is checked while it arrives.
  //   kCorruption   a file of the source is damaged
  Status Run(ObjectSource& source);

  std::uint64_t bytes_copied() const { return copied_; }
  // Whether the new store has all packs of the older one.
  bool extends_old() const { return extends_old_; }

 private:
  Status LinkOldPacks();
  std::vector<FamilyFiles::Pack> FindInFamily(const std::vector<StoredFile>& files) const;
  Status LinkContainedPacks(ObjectSource& source);
  Status LinkFromFamily(const std::vector<FamilyFiles::Pack>& packs);
  Status CopyRecords(ObjectSource& source);
  Status TakeIndexes(ObjectSource& source);
  Result<std::optional<std::string>> FindMissing(ObjectSource& source);
  Result<bool> CopyMissing(ObjectSource& source);
  Status CheckPack(const std::vector<StoredFile>& pack, std::string_view names) const;
  Status CopyFiles(ObjectSource& source, const std::vector<StoredFile>& files);
  Status CopyFile(ObjectSource& source, const StoredFile& file, const std::string& name);
  bool IsIntactLoose(const std::string& name) const;
  Status RemoveExcept(const std::vector<StoredFile>& files);
  Status RemoveHalves();
  Status MakeFolderOf(const std::string& name);
  Status SyncFolders();
  void Report(std::uint64_t bytes);

  const StoreCopyOptions options_;
  env::FileSystem& files_;
  env::Random& random_;
  FamilyFiles family_;
  bool linked_ = false;
  bool extends_old_ = false;
  bool has_surplus_ = false;  // FindMissing() has met an object that the source lacks.
  std::string old_index_offer_;
  std::map<std::string, std::uint64_t> have_;  // Files that are complete and durable, with sizes.
  std::uint64_t copied_ = 0;
  std::uint64_t done_ = 0;  // Of the files that are being copied.
  std::uint64_t all_ = 0;
};

}  // namespace quorate::objects
