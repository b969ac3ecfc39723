#include "objects/internal/receive/small_check.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/digest.h"
#include "git/object/object_check.h"
#include "git/object/parsed_object.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kMemoryBytesMax = 16 << 20;
// The check of a tree, commit or tag takes up to six times its size.
constexpr std::size_t kParsedBytesMax = 4 << 20;
// Beyond this, objects of the store are looked up each time.
constexpr std::size_t kKnownMax = 200'000;
// Git applies no shorter delta. ReadPack() does, because a log may already have one.
constexpr std::uint64_t kGitDeltaBytesMin = 4;

class SmallCheck {
 public:
  SmallCheck(StoreContext& context, const git::FsckLevels& levels, std::string_view pack,
             const PackReceiver::FindPending& pending, std::vector<git::UnpackedObject>* kept_bases)
      : context_(context),
        levels_(levels),
        pack_(pack),
        pending_(pending),
        kept_bases_(kept_bases) {}

  Result<SmallPackObjects> Run();

 private:
  Result<git::Object> FindBase(const git::ObjectId& id, std::size_t size_max);
  void TrustEntries(const git::Object& tree);
  Result<git::ObjectType> FindType(const git::ObjectId& id);
  Status CheckReference(const git::Reference& reference);

  StoreContext& context_;
  const git::FsckLevels& levels_;
  const std::string_view pack_;
  const PackReceiver::FindPending& pending_;
  std::vector<git::UnpackedObject>* const kept_bases_;  // May be null.
  std::size_t kept_bytes_ = 0;
  // Objects in the pack, and objects known to be in the store.
  absl::flat_hash_map<git::ObjectId, git::ObjectType> known_;
  std::vector<git::ObjectId> bases_;
};

Result<SmallPackObjects> SmallCheck::Run() {
  const git::PackReadLimits limits{
      .objects_max = std::numeric_limits<std::uint32_t>::max(),
      .memory_bytes_max = static_cast<std::size_t>(
          std::min<std::uint64_t>({kMemoryBytesMax, context_.options.object_bytes_max,
                                   context_.options.allocation_bytes_max}))};
  SmallPackObjects small;
  small.objects = QUORATE_TRY(git::ReadPack(
      context_.format, pack_, limits,
      [this](const git::ObjectId& id, std::size_t size_max) { return FindBase(id, size_max); }));
  for (const git::UnpackedObject& object : small.objects) {
    if (object.stored.base && object.stored.size < kGitDeltaBytesMin) {
      return Error(Code::kInvalidArgument, "bad pack: a delta is too short");
    }
    if (object.type != git::ObjectType::kBlob && object.content.size() > kParsedBytesMax) {
      return Error(Code::kResourceExhausted, "an object is too large to be checked in memory");
    }
    known_.insert_or_assign(object.id, object.type);
  }
  for (const git::UnpackedObject& object : small.objects) {
    const git::CheckedObject checked =
        QUORATE_TRY(git::CheckObject(object.id, object.type, object.content, levels_));
    for (const git::Reference& reference : checked.references) {
      QUORATE_TRY(CheckReference(reference));
    }
    for (const git::SpecialFile& file : checked.special_files) {
      // A submodule of that name needs no object here, but another store may have had it approved.
      if (!CheckReference({file.id, git::ObjectType::kBlob})) {
        return Error(Code::kResourceExhausted, "a settings file is not a blob");
      }
      small.special_files.push_back(file);
    }
    small.warnings.insert(small.warnings.end(), checked.warnings.begin(), checked.warnings.end());
  }
  small.bases = std::move(bases_);
  return small;
}

Result<git::Object> SmallCheck::FindBase(const git::ObjectId& id, std::size_t size_max) {
  Result<git::Object> base =
      StoreBases(context_.reader)(id, std::min(size_max, kMemoryBytesMax - kept_bytes_));
  if (base) {
    bases_.push_back(id);
  }
  if (base && kept_bases_ != nullptr) {
    kept_bytes_ += base->content.size();
    kept_bases_->push_back({id, base->type, base->content});
  }
  if (base && base->type == git::ObjectType::kTree) {
    TrustEntries(*base);
  }
  return base;
}

// By the closure rule, the store has everything that one of its trees refers to. A new version of a
// large directory arrives as a delta on the old version. So its unchanged files need no look-up.
void SmallCheck::TrustEntries(const git::Object& tree) {
  std::string_view rest = tree.content;
  while (!rest.empty() && known_.size() < kKnownMax) {
    const Result<git::TreeEntry> entry = git::TakeTreeEntry(context_.format, rest);
    if (!entry) {
      return;
    }
    if (const std::optional<git::ObjectType> type = entry->type()) {
      known_.insert_or_assign(entry->id, *type);
    }
  }
}

Result<git::ObjectType> SmallCheck::FindType(const git::ObjectId& id) {
  if (const auto known = known_.find(id); known != known_.end()) {
    return known->second;
  }
  if (const git::Object* const pending = pending_ ? pending_(id) : nullptr) {
    return pending->type;
  }
  const std::optional<ObjectHead> head = QUORATE_TRY(context_.reader.FindHead(id));
  if (!head) {
    return Error(Code::kInvalidArgument, "did not receive expected object " + id.ToHex());
  }
  if (known_.size() < kKnownMax) {
    known_.emplace(id, head->type);
  }
  return head->type;
}

Status SmallCheck::CheckReference(const git::Reference& reference) {
  const git::ObjectType type = QUORATE_TRY(FindType(reference.id));
  if (type != reference.type) {
    return Error(Code::kInvalidArgument, "object " + reference.id.ToHex() + ": expected type " +
                                             std::string(git::TypeName(reference.type)) +
                                             ", found " + std::string(git::TypeName(type)));
  }
  return Ok();
}

Result<git::Object> Existing(const git::ObjectId& id, Result<std::optional<git::Object>> found) {
  std::optional<git::Object> object = QUORATE_TRY(std::move(found));
  return object ? Result<git::Object>(*std::move(object))
                : Error(Code::kNotFound, "object " + id.ToHex() + " does not exist");
}

// Valid attributes may be invalid modules, so the name counts.
std::string ApprovalKey(const git::SpecialFile& file, const std::string& option) {
  return Sha256(file.id.ToHex() + std::string(file.name) + option).ToHex();
}

}  // namespace

git::FindBase StoreBases(ObjectReader& reader) {
  return [&reader](const git::ObjectId& id, std::size_t size_max) {
    return Existing(id, reader.Find(id, size_max));
  };
}

git::FindBase BasesForRedo(ObjectReader& reader) {
  return [&reader](const git::ObjectId& id, std::size_t size_max) {
    return Existing(id, reader.FindForRedo(id, size_max));
  };
}

Result<SmallPackObjects> CheckSmallPack(StoreContext& context, const git::FsckLevels& levels,
                                        std::string_view pack,
                                        const PackReceiver::FindPending& pending,
                                        std::vector<git::UnpackedObject>* bases) {
  return SmallCheck(context, levels, pack, pending, bases).Run();
}

bool IsApproved(ObjectCache& cache, const std::vector<git::SpecialFile>& files,
                const git::FsckLevels& levels) {
  const std::string option = files.empty() ? "" : levels.IndexPackOption();
  return std::ranges::all_of(files, [&](const git::SpecialFile& file) {
    return cache.approved_files.Find(ApprovalKey(file, option)).has_value();
  });
}

void Approve(ObjectCache& cache, const std::vector<git::SpecialFile>& files,
             const git::FsckLevels& levels) {
  const std::string option = levels.IndexPackOption();
  for (const git::SpecialFile& file : files) {
    const std::string key = ApprovalKey(file, option);
    cache.approved_files.Insert(key, true, 2 * key.size());
  }
}

}  // namespace quorate::objects::internal
