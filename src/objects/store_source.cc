#include "objects/store_source.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "objects/damage_watch.h"
#include "objects/index_copy.h"
#include "objects/pack_selection.h"

namespace quorate::objects {
namespace {

constexpr std::size_t kSourcePieceBytes = 1 << 20;

std::string RootOf(const std::string& objects) {
  return std::filesystem::path(objects).parent_path().string();
}

std::vector<std::string> IndexesOf(const std::string& objects,
                                   const std::vector<StoredFile>& files) {
  std::vector<std::string> indexes;
  for (const StoredFile& file : files) {
    if (file.name.ends_with(".idx")) {
      indexes.push_back(objects + "/" + file.name);
    }
  }
  return indexes;
}

}  // namespace

Result<std::unique_ptr<StoreSource>> StoreSource::Open(ObjectStore& store, Deps deps,
                                                       std::stop_token cancelled) {
  ObjectStore::GitHold hold = QUORATE_TRY(store.PrepareForGit());
  QUORATE_TRY(store.Flush());  // Writes kDroppedFile.
  QUORATE_TRY(store.CompareInventory());
  Records records;
  records.emplace(kIndexOffer, OfferIndexes(store, deps.files));
  std::vector<StoredFile> files = QUORATE_TRY(store.ListFiles());
  for (const std::string_view record : kInfoFiles) {
    const std::string name(record);
    const auto listed = std::ranges::find(files, name, &StoredFile::name);
    if (listed == files.end()) {
      continue;
    }
    Result<std::string> content = deps.files.ReadFile(store.objects_directory() + "/" + name);
    if (content) {
      listed->size = content->size();
      records.emplace(name, *std::move(content));
    } else if (content.error().code() == Code::kNotFound) {
      files.erase(listed);
    } else {
      return std::move(content).error();
    }
  }
  return std::unique_ptr<StoreSource>(new StoreSource(
      store, deps, std::move(cancelled), std::move(hold), std::move(files), std::move(records)));
}

StoreSource::StoreSource(ObjectStore& store, Deps deps, std::stop_token cancelled,
                         ObjectStore::GitHold hold, std::vector<StoredFile> files, Records records)
    : damage_(store.damage()),
      deps_(deps),
      format_(store.format()),
      objects_(store.objects_directory()),
      scratch_(RootOf(objects_) + "/incoming/for-copy-" + std::to_string(deps.random.Next())),
      cancelled_(std::move(cancelled)),
      hold_(std::move(hold)),
      files_(std::move(files)),
      records_(std::move(records)),
      names_(deps_.files, format_, IndexesOf(objects_, files_)) {
}

// The next start of the store removes what is left.
StoreSource::~StoreSource() {
  static_cast<void>(deps_.files.RemoveAll(scratch_));
}

Result<std::vector<ObjectSource::Comparison>> StoreSource::Compare(
    std::uint8_t first, std::span<const GroupedNames> others) {
  std::vector<Comparison> compared;
  for (std::size_t bytes = 0; compared.size() < others.size() && bytes < kSourcePieceBytes;
       ++first) {
    const std::string own = QUORATE_TRY(damage_.Reported(names_.Read(first)));
    std::string names = QUORATE_TRY(NamesInOtherGroups(format_, own, others[compared.size()]));
    bytes += names.size();
    compared.push_back({.objects = own.size() / git::RawSize(format_), .names = std::move(names)});
  }
  return compared;
}

// A call that is repeated after a lost connection gets the same pack.
Result<std::vector<StoredFile>> StoreSource::Pack(std::string_view names) {
  const Sha256Digest key = Sha256(names);
  const MutexLock packing(packing_);
  {
    const MutexLock lock(mutex_);
    if (const auto found = packed_.find(key); found != packed_.end()) {
      return found->second;
    }
  }
  const std::string path = QUORATE_TRY(
      damage_.Examined(PackSelected({.root = RootOf(objects_),
                                     .to = scratch_ + "/" + std::to_string(deps_.random.Next()),
                                     .format = format_,
                                     .names = names,
                                     .cancelled = cancelled_},
                                    deps_.files, deps_.children)));
  std::vector<StoredFile> pack;
  const MutexLock lock(mutex_);
  for (const char* const suffix : {".pack", ".idx"}) {
    const std::string file = path + suffix;
    const std::string name = "pack/" + std::filesystem::path(file).filename().string();
    pack.push_back({.name = name, .size = QUORATE_TRY(deps_.files.FileSize(file))});
    paths_.insert_or_assign(name, file);
  }
  packed_.emplace(key, pack);
  return pack;
}

Result<std::string> StoreSource::Read(const std::string& name, std::uint64_t offset) {
  return ReadRange(name, offset, kSourcePieceBytes);
}

Result<std::string> StoreSource::ReadRange(const std::string& name, std::uint64_t offset,
                                           std::size_t length) {
  if (const auto record = records_.find(name); record != records_.end()) {
    return record->second.substr(std::min<std::uint64_t>(offset, record->second.size()), length);
  }
  std::string path = objects_ + "/" + name;
  {
    const MutexLock lock(mutex_);
    if (const auto found = paths_.find(name); found != paths_.end()) {
      path = found->second;
    } else if (!NameOfCopy(name) && !IsOfferableIndex(name)) {
      return Error(Code::kNotFound, "the store has no such file");
    }
  }
  return deps_.files.ReadRange(path, offset, length);
}

}  // namespace quorate::objects
