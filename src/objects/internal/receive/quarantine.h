// Quarantine is a directory below incoming/ with one pack and its index. IndexPack fills it.
//
// Used by one thread at a time; calls block. Destroying the object removes the directory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "objects/internal/read/object_reader.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

class Quarantine {
 public:
  static Result<std::unique_ptr<Quarantine>> Create(StoreContext& context);
  ~Quarantine();
  Quarantine(const Quarantine&) = delete;
  Quarantine& operator=(const Quarantine&) = delete;

  // Other files in the directory are invisible to Git.
  const std::string& directory() const { return directory_; }
  std::string pack_path() const { return objects() + "/pack/pack-received.pack"; }
  std::string index_path() const { return objects() + "/pack/pack-received.idx"; }
  // Returns the directories in which Git finds this pack, without those of the store.
  GitPlace Place() const { return {context_.git_dir(), objects(), {}, 0}; }

  struct Contents {
    struct Object {
      git::ObjectId id;
      git::ObjectType type;
      std::uint64_t size;
    };
    std::vector<Object> objects;
    std::vector<std::pair<git::ObjectId, git::LfsPointer>> lfs_pointers;
  };
  // Call it once both files are complete, and before the remaining functions.
  void Open(Contents contents);

  // Returns a reader that sees only this pack.
  ObjectReader& reader() { return *reader_; }
  const Contents& contents() const { return contents_; }

 private:
  Quarantine(StoreContext& context, std::string directory)
      : context_(context), directory_(std::move(directory)) {}
  std::string objects() const { return directory_ + "/objects"; }

  StoreContext& context_;
  const std::string directory_;
  Contents contents_;
  std::unique_ptr<PackedObjects> packed_;
  std::unique_ptr<ObjectReader> reader_;
};

}  // namespace quorate::objects::internal
