// One store's objects on their way to the store of another node. StoreCopy is the other side.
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

// What StoreCopy asks of the other store. Every call can be repeated.
//   kNotFound   the source is gone. Another one may continue
class ObjectSource {
 public:
  virtual ~ObjectSource() = default;

  // All files of the store with objects.
  virtual const std::vector<StoredFile>& files() const = 0;

  // Compares the objects in packs whose names begin with `first`, `first` + 1 and so on. It may answer
  // only the first of these ranges, but at least one.
  struct Comparison {
    std::uint64_t objects = 0;  // So many there are here.
    std::string names{};        // Those in groups that differ; raw, in order.
  };
  virtual Result<std::vector<Comparison>> Compare(std::uint8_t first,
                                                  std::span<const GroupedNames> others) = 0;

  // Puts these objects into a pack of their own. Returns its two files.
  virtual Result<std::vector<StoredFile>> Pack(std::string_view names) = 0;

  // The caller reads these files next, in this order. A source on another node reads them ahead.
  static constexpr std::uint64_t kUnknownSize = UINT64_MAX;
  virtual void Expect(const std::vector<StoredFile>& /*files*/) {}

  // Returns the next bytes of a file, and none at its end.
  virtual Result<std::string> Read(const std::string& name, std::uint64_t offset) = 0;
};

// Safe from any thread; calls block.
class StoreSource final : public ObjectSource {
 public:
  struct Deps {
    env::FileSystem& files;
    env::ChildLauncher& children;
    env::Random& random;
  };

  // Has all objects that were installed before. `store` outlives it. `cancelled` ends calls early.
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
  // Small files that may change or go at any time, by name.
  using Records = std::map<std::string, std::string, std::less<>>;

  StoreSource(ObjectStore& store, Deps deps, std::stop_token cancelled, ObjectStore::GitHold hold,
              std::vector<StoredFile> files, Records records);

  DamageWatch& damage_;
  const Deps deps_;
  const git::ObjectFormat format_;
  const std::string objects_;
  const std::string scratch_;  // A folder for packs that were asked for.
  const std::stop_token cancelled_;
  const ObjectStore::GitHold hold_;
  const std::vector<StoredFile> files_;
  const Records records_;  // As they were at the beginning.
  const ObjectNames names_;

  Mutex packing_;  // Held while a pack is written.
  Mutex mutex_;    // Guards what follows.
  std::map<Sha256Digest, std::vector<StoredFile>> packed_
      QUORATE_GUARDED_BY(mutex_);  // By the names that were asked for.
  std::map<std::string, std::string> paths_
      QUORATE_GUARDED_BY(mutex_);  // Of files in scratch_, by name.
};

}  // namespace quorate::objects
