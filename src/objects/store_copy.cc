#include "objects/store_copy.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <iterator>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "env/posix/hard_link.h"
#include "git/pack/pack_format.h"
#include "objects/derived_indexes.h"
#include "objects/index_copy.h"
#include "objects/internal/read/loose_objects.h"
#include "objects/object_names.h"

namespace quorate::objects {
namespace {

// Whole files cost the other node nothing but reading. They are sent if a large share of many objects is
// missing.
constexpr std::uint64_t kMissingShare = 8;
constexpr int kSampledRanges = 16;
// In one pack. The call has 32 bytes at most for each.
constexpr std::size_t kObjectsInPack = 100'000;

bool IsIndex(const std::string& name) {
  return name.ends_with(".idx");
}

bool IsRecord(const std::string& name) {
  return name == kDroppedFile || name == kOriginFile;
}

// A pack is of use only with its index.
std::string OtherPartOf(const std::string& name) {
  return name.substr(0, name.find('.')) + (IsIndex(name) ? ".pack" : ".idx");
}

std::uint64_t BytesOf(const std::vector<StoredFile>& files) {
  std::uint64_t bytes = 0;
  for (const StoredFile& file : files) {
    bytes += file.size;
  }
  return bytes;
}

std::uint64_t BytesOf(const std::vector<FamilyFiles::Pack>& packs) {
  std::uint64_t bytes = 0;
  for (const FamilyFiles::Pack& pack : packs) {
    bytes += pack.bytes + pack.index_bytes;
  }
  return bytes;
}

// The source is there, and cannot do this.
bool IsRefusal(const Error& error) {
  return error.code() == Code::kInternal || error.code() == Code::kInvalidArgument ||
         error.code() == Code::kCorruption || error.code() == Code::kResourceExhausted;
}

// Compares the ranges in their order, and asks the source about many at once.
class RangeComparer {
 public:
  struct Range {
    std::string own;
    ObjectSource::Comparison other;
  };
  using Group = std::function<GroupedNames(std::string_view own)>;

  RangeComparer(const ObjectNames& names, ObjectSource& source, Group group)
      : names_(names), source_(source), group_(std::move(group)) {}

  // At most 256 times.
  Result<Range> Next() {
    if (answers_.empty()) {
      QUORATE_TRY(Ask());
    }
    Range range{.own = std::move(own_.front()), .other = std::move(answers_.front())};
    own_.pop_front();
    answers_.pop_front();
    grouped_.erase(grouped_.begin());
    ++next_;
    return range;
  }

 private:
  // The names of so many digests take up to 16 MiB.
  static constexpr std::size_t kDigestBytesInCall = 512 << 10;

  Status Ask() {
    while (next_ + own_.size() < 256 &&
           (own_.empty() || own_.size() * grouped_.front().digests.size() < kDigestBytesInCall)) {
      own_.push_back(QUORATE_TRY(names_.Read(static_cast<std::uint8_t>(next_ + own_.size()))));
      grouped_.push_back(group_(own_.back()));
    }
    auto answers = QUORATE_TRY(source_.Compare(static_cast<std::uint8_t>(next_), grouped_));
    if (answers.empty() || answers.size() > own_.size()) {
      return Error(Code::kInvalidArgument,
                   "the other store has compared other ranges than asked for");
    }
    std::ranges::move(answers, std::back_inserter(answers_));
    return Ok();
  }

  const ObjectNames& names_;
  ObjectSource& source_;
  const Group group_;
  std::size_t next_ = 0;  // The three lists begin with this range.
  std::deque<std::string> own_;
  std::vector<GroupedNames> grouped_;
  std::deque<ObjectSource::Comparison> answers_;
};

std::vector<StoredFile> FilesOfOffer(const std::string& offer) {
  std::vector<StoredFile> files;
  for (std::string& name : ListOfferedIndexes(offer)) {
    files.push_back({.name = std::move(name), .size = ObjectSource::kUnknownSize});
  }
  return files;
}

std::vector<std::string> ListLocalStores(const StoreCopyOptions& options) {
  std::vector<std::string> stores = options.relatives;
  if (options.old != nullptr) {
    stores.insert(stores.begin(), options.old->objects_directory());
  }
  return stores;
}

}  // namespace

StoreCopy::StoreCopy(StoreCopyOptions options, env::FileSystem& files, env::Random& random)
    : options_(std::move(options)),
      files_(files),
      random_(random),
      family_({.relatives = ListLocalStores(options_),
               .to = options_.to,
               .format = options_.format,
               .cancelled = options_.cancelled},
              files) {
}

Status StoreCopy::Run(ObjectSource& source) {
  if (options_.old != nullptr && !std::exchange(linked_, true) && !LinkOldPacks()) {
    // It may lie in another file system, or have been damaged.
    have_.clear();
    QUORATE_TRY(files_.RemoveAll(options_.to));
  }
  if (have_.empty() && !options_.relatives.empty()) {
    extends_old_ = false;
    QUORATE_TRY(LinkContainedPacks(source));
  }
  Result<bool> complete = have_.empty() ? Result<bool>(false) : CopyMissing(source);
  if (extends_old_ && has_surplus_) {
    // The source has pruned. Most old packs may have nothing of that, and a full disk has no room to get them again.
    extends_old_ = false;
    QUORATE_TRY(RemoveExcept({}));
    QUORATE_TRY(LinkContainedPacks(source));
    complete = have_.empty() ? Result<bool>(false) : CopyMissing(source);
  }
  if (!complete && !IsRefusal(complete.error())) {
    return std::move(complete).error();
  }
  if (!complete || !*complete) {
    extends_old_ = false;
    QUORATE_TRY(RemoveExcept(source.files()));
    QUORATE_TRY(LinkFromFamily(FindInFamily(source.files())));
    QUORATE_TRY(CopyFiles(source, source.files()));
  }
  QUORATE_TRY(CopyRecords(source));
  QUORATE_TRY(TakeIndexes(source));
  return SyncFolders();
}

Status StoreCopy::TakeIndexes(ObjectSource& source) {
  constexpr std::size_t kIndexPieceBytes = 1 << 20;
  const auto read = [&](const std::string& name, std::uint64_t at) -> Result<std::string> {
    if (extends_old_) {
      return files_.ReadRange(options_.old->objects_directory() + "/" + name, at, kIndexPieceBytes);
    }
    std::string piece = QUORATE_TRY(source.Read(name, at));
    copied_ += piece.size();
    return piece;
  };
  Result<std::string> offer = extends_old_ ? old_index_offer_ : std::string();
  if (!extends_old_ && !source.files().empty()) {
    offer = read(std::string(kIndexOffer), 0);  // The copy succeeds without the indexes too.
    source.Expect(FilesOfOffer(offer ? *offer : ""));
  }
  QUORATE_TRY(CopyIndexes(
      {.offer = offer ? *offer : "", .read = read, .to = options_.to, .format = options_.format},
      files_));
  if (options_.relatives.empty() || !offer || offer->empty()) {
    return Ok();
  }
  for (const std::string& path : QUORATE_TRY(ListDerivedIndexes(files_, options_.to))) {
    QUORATE_TRY(family_.ShareIfEqual(path.substr(options_.to.size() + 1)));
  }
  return Ok();
}

std::vector<FamilyFiles::Pack> StoreCopy::FindInFamily(const std::vector<StoredFile>& files) const {
  std::set<std::pair<std::string, std::uint64_t>> wanted;
  for (const StoredFile& file : files) {
    wanted.emplace(NameOfCopy(file.name).value_or(""), file.size);
  }
  std::vector<FamilyFiles::Pack> packs = family_.ListPacks();
  std::erase_if(packs, [&wanted](const FamilyFiles::Pack& pack) {
    return !wanted.contains({pack.name + ".pack", pack.bytes}) ||
           !wanted.contains({pack.name + ".idx", pack.index_bytes});
  });
  return packs;
}

// Whole files keep their names and indexes, so that later relatives find them. Other packs are taken only if they save
// clearly more. CopyMissing() checks once more that they have no object that the source lacks.
Status StoreCopy::LinkContainedPacks(ObjectSource& source) {
  const std::uint64_t all = BytesOf(source.files());
  const std::uint64_t needed =
      std::max(all / 2, BytesOf(FindInFamily(source.files())) + all / kMissingShare);
  if (needed >= all || BytesOf(family_.ListPacks()) < needed) {
    return Ok();
  }
  const ObjectNames none(files_, options_.format, {});
  const std::uint64_t salt = random_.Next();
  RangeComparer ranges(none, source, [&](std::string_view own) {
    return GroupNames(options_.format, own, /*bits=*/0, salt);
  });
  const auto contained = family_.FindContained(
      [&ranges]() -> Result<std::string> { return QUORATE_TRY(ranges.Next()).other.names; });
  if (!contained) {
    return IsRefusal(contained.error()) ? Ok() : Status(contained.error());
  }
  return BytesOf(*contained) >= needed ? LinkFromFamily(*contained) : Ok();
}

Status StoreCopy::LinkFromFamily(const std::vector<FamilyFiles::Pack>& packs) {
  for (const FamilyFiles::Pack& pack : packs) {
    const std::string data = pack.name + ".pack";
    const std::string index = pack.name + ".idx";
    if (!have_.contains(data) && !have_.contains(index) && QUORATE_TRY(family_.Link(pack))) {
      have_.emplace(data, pack.bytes);
      have_.emplace(index, pack.index_bytes);
    }
  }
  return Ok();
}

// What says which objects of the packs this replica must not give away.
Status StoreCopy::CopyRecords(ObjectSource& source) {
  for (const std::string_view record : kInfoFiles) {
    const std::string name(record);
    QUORATE_TRY(files_.RemoveAll(options_.to + "/" + name));
    have_.erase(name);
    const auto found = std::ranges::find(source.files(), name, &StoredFile::name);
    if (found != source.files().end()) {
      source.Expect({*found});
      QUORATE_TRY(CopyFile(source, *found, name));
    }
  }
  return Ok();
}

Status StoreCopy::LinkOldPacks() {
  QUORATE_TRY(options_.old->CompareInventory());
  const ObjectStore::GitHold hold = QUORATE_TRY(options_.old->PrepareForGit());
  const std::string from = options_.old->objects_directory();
  old_index_offer_ = OfferIndexes(*options_.old, files_);
  for (const StoredFile& file : QUORATE_TRY(options_.old->ListFiles())) {
    const std::optional<std::string> name = NameOfCopy(file.name);
    if (!name || !name->starts_with("pack/") || have_.contains(*name)) {
      continue;
    }
    QUORATE_TRY(MakeFolderOf(*name));
    QUORATE_TRY(env::MakeHardLink(from + "/" + file.name, options_.to + "/" + *name));
    QUORATE_TRY(files_.Sync(options_.to + "/" + *name));
    have_.emplace(*name, file.size);
  }
  extends_old_ = true;
  return Ok();
}

// Returns nullopt if all files should be copied.
Result<std::optional<std::string>> StoreCopy::FindMissing(ObjectSource& source) {
  std::vector<std::string> indexes;
  for (const auto& [name, size] : have_) {
    if (IsIndex(name) && have_.contains(OtherPartOf(name))) {
      indexes.push_back(options_.to + "/" + name);
    }
  }
  const ObjectNames names(files_, options_.format, std::move(indexes));
  const std::uint8_t bits = ChooseGroupBits(QUORATE_TRY(names.Count()));
  const std::uint64_t salt = random_.Next();
  const std::size_t size = git::RawSize(options_.format);
  std::string missing;
  std::uint64_t objects = 0;
  RangeComparer ranges(names, source, [&](std::string_view own) {
    return GroupNames(options_.format, own, bits, salt);
  });
  for (int first = 0; first < 256; ++first) {
    const auto range = static_cast<std::uint8_t>(first);
    const auto [own, other] = QUORATE_TRY(ranges.Next());
    const std::string lacking = NamesNotIn(options_.format, other.names, own);
    // An object that only this store has would let it accept what the others cannot complete.
    if ((own.size() + lacking.size()) / size != other.objects) {
      has_surplus_ = true;
      return std::optional<std::string>();
    }
    missing += lacking;
    objects += other.objects;
    const std::uint64_t expected = missing.size() / size * 256 / (range + 1U);
    if (first + 1 >= kSampledRanges && expected > kObjectsInPack &&
        missing.size() / size > objects / kMissingShare) {
      return std::optional<std::string>();
    }
  }
  return std::optional(std::move(missing));
}

Result<bool> StoreCopy::CopyMissing(ObjectSource& source) {
  const bool packs_only = std::ranges::all_of(source.files(), [](const StoredFile& file) {
    return file.name.starts_with("pack/") || IsRecord(file.name);
  });
  const std::optional<std::string> missing =
      packs_only ? QUORATE_TRY(FindMissing(source)) : std::optional<std::string>();
  if (!missing) {
    return false;
  }
  QUORATE_TRY(RemoveHalves());
  const std::size_t step = kObjectsInPack * git::RawSize(options_.format);
  for (std::size_t at = 0; at < missing->size(); at += step) {
    const std::string_view names = std::string_view(*missing).substr(at, step);
    const std::vector<StoredFile> pack = QUORATE_TRY(source.Pack(names));
    if (BytesOf(pack) > BytesOf(source.files()) / 2) {
      return false;
    }
    QUORATE_TRY(CopyFiles(source, pack));
    QUORATE_TRY(CheckPack(pack, names));
  }
  return true;
}

// The old packs and these have every object of the source.
Status StoreCopy::CheckPack(const std::vector<StoredFile>& pack, std::string_view names) const {
  std::vector<std::string> indexes;
  for (const StoredFile& file : pack) {
    if (IsIndex(file.name)) {
      indexes.push_back(options_.to + "/" + file.name);
    }
  }
  if (QUORATE_TRY(ObjectNames(files_, options_.format, std::move(indexes)).ReadAll()) != names) {
    return Error(Code::kCorruption, "a pack from another node has other objects than asked for");
  }
  return Ok();
}

Status StoreCopy::CopyFiles(ObjectSource& source, const std::vector<StoredFile>& files) {
  std::vector<StoredFile> wanted;
  std::vector<std::string> names;
  done_ = 0;
  all_ = 0;
  for (const StoredFile& file : files) {
    std::optional<std::string> name = NameOfCopy(file.name);
    if (!name) {
      return Error(Code::kInvalidArgument, "a store names the file " + Printable(file.name));
    }
    if (!have_.contains(*name)) {
      all_ += file.size;
      wanted.push_back(file);
      names.push_back(*std::move(name));
    }
  }
  source.Expect(wanted);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    QUORATE_TRY(CopyFile(source, wanted[i], names[i]));
  }
  return Ok();
}

Status StoreCopy::CopyFile(ObjectSource& source, const StoredFile& file, const std::string& name) {
  const std::string path = options_.to + "/" + name;
  QUORATE_TRY(MakeFolderOf(name));
  QUORATE_TRY(
      files_.RemoveAll(path));  // An earlier attempt may have left a link to a relative's file.
  const std::unique_ptr<env::WritableFile> out = QUORATE_TRY(files_.NewFile(path));
  git::TrailerCheck check(options_.format);
  for (std::uint64_t at = 0; at < file.size;) {
    const std::string piece = QUORATE_TRY(source.Read(file.name, at));
    if (piece.empty()) {
      return Error(Code::kNotFound, "a file of the other store became shorter");
    }
    check.Update(piece);
    QUORATE_TRY(out->Append(piece));
    at += piece.size();
    Report(piece.size());
  }
  QUORATE_TRY(out->Close());
  const bool intact =
      name.starts_with("pack/") ? check.Finish() : IsRecord(name) || IsIntactLoose(name);
  if (!intact && options_.checks) {
    QUORATE_TRY(files_.RemoveAll(path));
    return Error(Code::kCorruption,
                 "the file " + Printable(file.name) + " of the other store is damaged");
  }
  QUORATE_TRY(files_.Sync(path));
  have_.emplace(name, file.size);
  return Ok();
}

// Reading it checks the checksum of its compressed bytes.
bool StoreCopy::IsIntactLoose(const std::string& name) const {
  constexpr std::uint64_t kSizeMax = 1 << 30;
  const std::optional<git::ObjectId> id =
      git::ObjectId::FromHex(options_.format, name.substr(0, 2) + name.substr(3));
  return id && internal::LooseObjects(options_.to, options_.format, files_)
                   .Find(*id, kSizeMax)
                   .has_value();
}

// Packs of the same name and size are the same: they are named after their bytes.
Status StoreCopy::RemoveExcept(const std::vector<StoredFile>& files) {
  std::set<std::pair<std::string, std::uint64_t>> kept;
  for (const StoredFile& file : files) {
    kept.emplace(NameOfCopy(file.name).value_or(""), file.size);
  }
  for (auto at = have_.begin(); at != have_.end();) {
    if (kept.contains({at->first, at->second})) {
      ++at;
    } else {
      QUORATE_TRY(files_.RemoveAll(options_.to + "/" + at->first));
      at = have_.erase(at);
    }
  }
  return Ok();
}

// Of a pack that an earlier call was copying.
Status StoreCopy::RemoveHalves() {
  for (auto at = have_.begin(); at != have_.end();) {
    if (have_.contains(OtherPartOf(at->first)) || IsRecord(at->first)) {
      ++at;
    } else {
      QUORATE_TRY(files_.RemoveAll(options_.to + "/" + at->first));
      at = have_.erase(at);
    }
  }
  return Ok();
}

Status StoreCopy::MakeFolderOf(const std::string& name) {
  return files_.CreateDirectories(
      std::filesystem::path(options_.to + "/" + name).parent_path().string());
}

// And those that lead to the new store.
Status StoreCopy::SyncFolders() {
  const std::filesystem::path root = std::filesystem::path(options_.to).parent_path();
  std::set<std::string> folders = {options_.to, root.string(), root.parent_path().string()};
  for (const auto& [name, size] : have_) {
    folders.insert(std::filesystem::path(options_.to + "/" + name).parent_path().string());
  }
  for (const std::string& folder : folders) {
    if (files_.Exists(folder)) {  // A repository without objects has no folder.
      QUORATE_TRY(files_.Sync(folder));
    }
  }
  return Ok();
}

void StoreCopy::Report(std::uint64_t bytes) {
  copied_ += bytes;
  done_ += bytes;
  if (options_.on_progress) {
    options_.on_progress(done_, all_);
  }
}

}  // namespace quorate::objects
