#include "objects/damage_watch.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <utility>

#include "env/device_error.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"
#include "objects/derived_indexes.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects {
namespace {

constexpr std::size_t kNamedObjectsMax = 4;
constexpr std::uint64_t kExaminedObjectBytesMax = 16 << 20;
constexpr std::int64_t kBytesPerFailure = 4 << 20;
constexpr std::int64_t kPackBytesPerRefusal = 256 << 20;
constexpr std::int64_t kCreditMax = 64 << 20;

// The last ones in `text`, because Git names the object at which it dies last. The checksum in the name of a pack is none.
std::vector<git::ObjectId> FindNamedObjects(git::ObjectFormat format, std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::vector<git::ObjectId> ids;
  while (ids.size() < kNamedObjectsMax) {
    text = text.substr(0, text.find_last_of(kDigits) + 1);
    if (text.empty()) {
      break;
    }
    const std::size_t begin = text.find_last_not_of(kDigits) + 1;
    const auto id = git::ObjectId::FromHex(format, text.substr(begin));
    text = text.substr(0, begin);
    if (id && !text.ends_with('-') && std::ranges::count(ids, *id) == 0) {
      ids.push_back(*id);
    }
  }
  return ids;
}

std::vector<std::string> PathsOfPacks(const internal::StoreContext& context, const char* suffix) {
  std::vector<std::string> paths;
  for (const auto& [name, pack] : context.inventory.Current().packs) {
    paths.push_back(context.packs() + "/" + name + suffix);
  }
  return paths;
}

}  // namespace

bool DamageWatch::MayBeDamage(const Error& error) {
  const Code code = error.code();
  return code == Code::kInternal || code == Code::kNotFound || code == Code::kInvalidArgument ||
         code == Code::kCorruption;
}

Status DamageWatch::CheckMayTrustGit() const {
  if (!is_known_) {
    return Ok();
  }
  return Error(Code::kCorruption,
               "the repository is damaged on this node, which cannot verify this answer. Intact "
               "files can still be fetched one by one; see `quorate repo fsck`");
}

void DamageWatch::Examine(std::string_view failure) {
  if (!context_.inventory.Compare()) {
    return;  // It has reported the difference, or can open no file now.
  }
  for (const git::ObjectId& id : FindNamedObjects(context_.format, failure)) {
    if (const Status read = CheckObject(id); !read && read.error().code() == Code::kCorruption) {
      return;
    }
  }
  // A flipped bit in an index hides an object, and no reader sees an error.
  std::vector<std::string> indexes = PathsOfPacks(context_, ".idx");
  if (const auto derived = ListDerivedIndexes(context_.files, context_.objects())) {
    indexes.insert(indexes.end(), derived->begin(), derived->end());
  }
  VerifyFiles(std::move(indexes), indexes_, kBytesPerFailure);
}

void DamageWatch::ExaminePacks() {
  VerifyFiles(PathsOfPacks(context_, ".pack"), packs_, kPackBytesPerRefusal);
}

// The id alone is no evidence: a purge may have removed the object, and Git has the empty tree built in.
std::function<bool(const git::ObjectId&)> DamageWatch::NewIdCheck() {
  return [this, verified = false](const git::ObjectId& id) mutable {
    if (const Result<bool> packed = context_.packed.Contains(id); verified || !packed || *packed) {
      return true;
    }
    const auto head = context_.reader.FindHead(id);
    if (!head || head->has_value() || git::HashesTo(id, git::ObjectType::kTree, "")) {
      return true;
    }
    verified = true;
    return VerifyFiles(PathsOfPacks(context_, ".pack"), packs_, kPackBytesPerRefusal);
  };
}

// The cache may have the object from before the damage, so its entry is checked first.
Status DamageWatch::CheckObject(const git::ObjectId& id) {
  const std::optional<PackedForm> form = QUORATE_TRY(context_.reader.FindForm(id));
  if (form && form->entry.size() > kExaminedObjectBytesMax) {
    VerifyFiles(PathsOfPacks(context_, ".pack"), packs_, kBytesPerFailure);
    return Ok();
  }
  if (form && !form->entry.empty() && git::Crc32(form->entry) != form->crc) {
    return Reported(Status(internal::WrongCrc(id)));
  }
  QUORATE_TRY(context_.reader.Find(id, kExaminedObjectBytesMax));
  return Ok();
}

bool DamageWatch::VerifyFiles(std::vector<std::string> paths, Rotation& rotation,
                              std::int64_t earned) {
  std::ranges::sort(paths);
  {
    const MutexLock lock(mutex_);
    rotation.credit = std::min(rotation.credit + earned, std::max(kCreditMax, earned));
    std::rotate(paths.begin(), std::ranges::upper_bound(paths, rotation.last), paths.end());
  }
  for (const std::string& path : paths) {
    const Result<std::uint64_t> size = context_.files.FileSize(path);
    {
      const MutexLock lock(mutex_);
      if (rotation.credit <= 0) {
        return true;
      }
      rotation.credit -= size ? static_cast<std::int64_t>(*size) : 0;
      rotation.last = path;
    }
    if (!VerifyFile(path)) {
      return false;
    }
  }
  return true;
}

// Housekeeping may replace a file meanwhile. It takes a pack from the inventory first.
bool DamageWatch::VerifyFile(const std::string& path) {
  const Status intact = internal::VerifyChecksum(context_.files, context_.format, path);
  if (intact || env::IsShortage(intact)) {
    return true;
  }
  if (!path.ends_with(".idx") && !path.ends_with(".pack")) {
    static_cast<void>(context_.indexes.Verify());  // Scrubbing tries again.
  } else if (context_.inventory.HasPack(std::filesystem::path(path).stem().string())) {
    Report(intact.error());
    return false;
  }
  return true;
}

}  // namespace quorate::objects
