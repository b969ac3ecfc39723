// StoreSource serves the objects of one store to another node, where a StoreCopy receives them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/random.h"
#include "objects/object_names.h"
#include "objects/object_store.h"

namespace quorate::objects {

// ObjectSource is the interface through which StoreCopy reads the other store. Every call can be repeated.
//   kNotFound   the source is gone, and the copy may continue from another one
class ObjectSource {
 public:
  virtual ~ObjectSource() = default;

  // Returns all files of the store that hold objects.
  virtual const std::vector<StoredFile>& files() const = 0;

  // Compare() compares the ids of the packed objects with `others`, range by range (object_names.h). The ranges are
  // those of the first bytes `first`, `first` + 1 and so on. It may answer only a prefix of these ranges, but answers
  // at least one.
  struct Comparison {
    std::uint64_t objects = 0;  // The number of objects that the source has in the range.
    // The source's raw ids in the groups that differ, sorted and concatenated.
    std::string names{};
  };
  virtual Result<std::vector<Comparison>> Compare(std::uint8_t first,
                                                  std::span<const GroupedNames> others) = 0;

  // Writes the objects with the raw ids `names` into a new pack, and returns its two files.
  virtual Result<std::vector<StoredFile>> Pack(std::string_view names) = 0;

  // Expect() announces that the caller reads these files next, in this order. A source on another node reads them
  // ahead. A file may have the size kUnknownSize.
  static constexpr std::uint64_t kUnknownSize = UINT64_MAX;
  virtual void Expect(const std::vector<StoredFile>& /*files*/) {}

  // Returns the next bytes of a file, or an empty string at its end.
  virtual Result<std::string> Read(const std::string& name, std::uint64_t offset) = 0;
};

// StoreSource is the ObjectSource of a local store. Safe from any thread; calls block.
class StoreSource final : public ObjectSource {
 public:
  struct Deps {
    env::FileSystem& files;
    env::ChildLauncher& children;
    env::Random& random;
  };

  // Returns a source with all objects that were installed before the call. `store` must outlive the source. A stop
  // request on `cancelled` ends its calls early.
  static Result<std::unique_ptr<StoreSource>> Open(ObjectStore& store, Deps deps,
                                                   std::stop_token cancelled);
  ~StoreSource() override;

  const std::vector<StoredFile>& files() const override { return files_; }
  Result<std::vector<Comparison>> Compare(std::uint8_t first,
                                          std::span<const GroupedNames> others) override;
  Result<std::vector<StoredFile>> Pack(std::string_view names) override;
  Result<std::string> Read(const std::string& name, std::uint64_t offset) override;

  // Returns fewer than `length` bytes only at the end of the file.
  Result<std::string> ReadRange(const std::string& name, std::uint64_t offset, std::size_t length);

 private:
  // Records maps the names of small files, which may change or vanish at any time, to their contents.
  using Records = std::map<std::string, std::string, std::less<>>;

  StoreSource(ObjectStore& store, Deps deps, std::stop_token cancelled, ObjectStore::GitHold hold,
              std::vector<StoredFile> files, Records records);

  DamageWatch& damage_;
  const Deps deps_;
  const git::ObjectFormat format_;
  const std::string objects_;
  const std::string scratch_;  // Pack() writes its packs into this folder.
  const std::stop_token cancelled_;
  const ObjectStore::GitHold hold_;
  const std::vector<StoredFile> files_;
  const Records records_;  // The small files as they were when the source was opened.
  const ObjectNames names_;

  Mutex packing_;  // This mutex is held while a pack is written.
  Mutex mutex_;    // Guards what follows.
  // The files that Pack() has written, by the digest of the requested ids.
  std::map<Sha256Digest, std::vector<StoredFile>> packed_ QUORATE_GUARDED_BY(mutex_);
  // The paths of the files in scratch_, by name.
  std::map<std::string, std::string> paths_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects
