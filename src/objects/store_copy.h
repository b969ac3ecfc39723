// StoreCopy fills a new store with all objects of a store on another node.
//
// If this node has an older store of the same partition, the new store hard-links its packs, and only the objects that
// those lack are sent:
//
//   link the old packs ─► compare object ids ─► the source packs the rest ─► copy that pack ─► check its ids
//
// StoreCopy compares objects, not files, because each node repacks on its own. It copies all files if there is no older
// store, or if that store lacks many objects. It keeps no old pack with an object that the source lacks.
// The derived indexes come from the same store as the packs (index_copy.h).
//
// A fork or origin on this node provides the packs that the source has under the same file name. If the source has packed
// the same objects differently, the packs of such relatives take the place of the older store (family_files.h).
//
// One thread at a time may use a StoreCopy. Calls block.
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
  std::string to;  // The object directory of the new store.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  // The older store, which must be intact and outlive the copy. May be null.
  ObjectStore* old = nullptr;
  // Object directories of related repositories on this node, the closest first.
  std::vector<std::string> relatives{};
  std::function<bool()> cancelled{};
  // StoreCopy calls this with the finished and the total bytes of the files that it is copying.
  std::function<void(std::uint64_t done, std::uint64_t all)> on_progress{};
  bool checks = true;  // Only an injected bug turns the checks off.
};

class StoreCopy {
 public:
  // `files` and `random` must outlive the StoreCopy.
  StoreCopy(StoreCopyOptions options, env::FileSystem& files, env::Random& random);

  // Copies the objects, and checks each file while it arrives. After success every object of `source` is in the new
  // store, and durable. After an error the next call continues the copy, also from another source of the same
  // partition.
  //   kCorruption   a file of the source is damaged
  Status Run(ObjectSource& source);

  std::uint64_t bytes_copied() const { return copied_; }
  // Returns whether the new store has all packs of the older one.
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
  // The sizes of the files that are complete and durable, by name.
  std::map<std::string, std::uint64_t> have_;
  std::uint64_t copied_ = 0;
  std::uint64_t done_ = 0;  // The finished bytes of the files that are being copied.
  std::uint64_t all_ = 0;
};

}  // namespace quorate::objects
