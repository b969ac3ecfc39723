#include "objects/internal/read/bitmap_loader.h"

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "env/posix/mapped_file.h"
#include "objects/internal/read/bitmap_index.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {

struct BitmapLoader::Loaded {
  std::vector<std::shared_ptr<const env::MappedFile>> files;
  // A copy, because a mapped page may be read from the disk again after its verification.
  std::string bitmaps;
  std::unique_ptr<const BitmapIndex> index;
};

BitmapLoader::~BitmapLoader() {
  cache_.indexes.Erase({this, 0});
}

Result<std::shared_ptr<const BitmapIndex>> BitmapLoader::Current() {
  CloseIfOutdated();
  const MutexLock lock(mutex_);
  std::shared_ptr<const Loaded> loaded = loaded_.lock();
  if (loaded == nullptr) {
    loaded = QUORATE_TRY(Load());
    loaded_ = loaded;
  }
  if (!cache_.indexes.Find({this, 0})) {
    cache_.indexes.Insert({this, 0}, loaded, loaded->index->memory_bytes());
  }
  return std::shared_ptr<const BitmapIndex>(loaded, loaded->index.get());
}

void BitmapLoader::CloseIfOutdated() {
  const MutexLock lock(mutex_);
  const std::shared_ptr<const Loaded> loaded = loaded_.lock();
  if (loaded != nullptr && !std::ranges::all_of(loaded->files, &env::MappedFile::IsCurrent)) {
    loaded_.reset();
    cache_.indexes.Erase({this, 0});
  }
}

Result<std::shared_ptr<const BitmapLoader::Loaded>> BitmapLoader::Load() const {
  const Error unusable(Code::kNotFound, "the multi-pack index does not fit the packs");
  const auto loaded = std::make_shared<Loaded>();
  const auto open = [&](const std::string& name) -> Result<std::string_view> {
    loaded->files.push_back(QUORATE_TRY(env::MappedFile::Open(directory_ + "/" + name)));
    return loaded->files.back()->bytes();
  };
  std::optional<git::MultiPackFile> file =
      git::MultiPackFile::Parse(format_, QUORATE_TRY(open("multi-pack-index")));
  if (!file) {
    return unusable;
  }
  loaded->bitmaps =
      QUORATE_TRY(open("multi-pack-index-" + HexEncode(file->checksum()) + ".bitmap"));
  for (const auto& mapped : loaded->files) {
    git::TrailerCheck check(format_);
    check.Update(mapped->bytes());
    if (!check.Finish()) {
      return Error(Code::kCorruption, "an index in " + directory_ + " does not match its checksum");
    }
  }
  std::vector<BitmapIndex::PackBytes> packs;
  for (const std::string& name : file->packs()) {
    const std::optional<PackedObjects::Files> pack = packed_.FindFiles(name);
    if (!pack) {
      return unusable;
    }
    loaded->files.insert(loaded->files.end(), {pack->index, pack->data});
    packs.push_back({.index = pack->index->bytes(), .data = pack->data->bytes()});
  }
  loaded->index = BitmapIndex::Build(format_, *std::move(file), loaded->bitmaps, packs);
  if (loaded->index == nullptr) {
    return unusable;
  }
  return std::shared_ptr<const Loaded>(loaded);
}

}  // namespace quorate::objects::internal
