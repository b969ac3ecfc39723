#include "objects/internal/receive/pack_check.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "git/object/parsed_object.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

// The check remembers so many ids beyond one for each object of the pack.
constexpr std::uint64_t kFurtherIdsMax = 50'000;
// Git applies no shorter delta. The indexer does, because a log may already have one.
constexpr std::uint64_t kGitDeltaBytesMin = 4;

std::uint8_t BitOf(git::ObjectType type) {
  return static_cast<std::uint8_t>(1U << static_cast<unsigned>(type));
}

Status CheckType(const git::ObjectId& id, std::uint8_t expected, git::ObjectType type) {
  const auto others = static_cast<std::uint8_t>(expected & ~BitOf(type));
  if (others == 0) {
    return Ok();
  }
  const auto wanted = static_cast<git::ObjectType>(std::countr_zero(others));
  return Error(Code::kInvalidArgument, "object " + id.ToHex() + ": expected type " +
                                           std::string(git::TypeName(wanted)) + ", found " +
                                           std::string(git::TypeName(type)));
}

}  // namespace

Error NotReceived(const git::ObjectId& id) {
  return {Code::kInvalidArgument, "did not receive expected object " + id.ToHex()};
}

PackCheck::PackCheck(StoreContext& context, const git::FsckLevels& levels, std::uint32_t objects,
                     WarningLines& warnings, PackReceiver::FindPending pending)
    : context_(context),
      levels_(levels),
      objects_(objects),
      pending_(std::move(pending)),
      warnings_(warnings) {
}

Status PackCheck::Add(const git::PackObject& object) {
  if (object.stored.base && object.stored.size < kGitDeltaBytesMin) {
    return git::BadPack("a delta is too short");
  }
  MutexLock adding(mutex_);
  ++added_;
  known_[object.id].type = object.type;
  adding.Unlock();
  if (object.type == git::ObjectType::kBlob) {
    return Ok();
  }
  Status noted = Ok();
  const git::ObjectFindings findings{
      .on_reference = [&](const git::Reference& one) { noted = noted ? Expect(one) : noted; },
      .on_special_file =
          [&](const git::SpecialFile& file) { noted = noted ? AddSpecialFile(file) : noted; },
      .on_warning =
          [this](const std::string& warning) {
            const MutexLock lock(mutex_);
            warnings_.Add("warning: " + warning);
          }};
  // The base of a tree is in the pack, where it was checked, or in the store, which has all that it
  // refers to. So a new version of a large folder needs look-ups only for its changed entries.
  const auto check = [&] {
    return git::CheckObject(object.id, object.type, *object.content, levels_, findings,
                            object.base_content);
  };
  if (object.type == git::ObjectType::kCommit && object.size > git::kParsedObjectBytesMax) {
    const MutexLock lock(context_.cache->indexing.huge_commit);
    QUORATE_TRY(check());
  } else {
    QUORATE_TRY(check());
  }
  return noted;
}

Status PackCheck::Expect(const git::Reference& reference) {
  MutexLock lock(mutex_);
  if (known_.size() >= objects_ + kFurtherIdsMax && !known_.contains(reference.id)) {
    lock.Unlock();
    if (const std::optional<git::ObjectType> type = QUORATE_TRY(FindOutside(reference.id))) {
      return CheckType(reference.id, BitOf(reference.type), *type);
    }
    lock.Lock();
    // The pack cannot bring more objects than it has, so Finish() will refuse it.
    if (awaited_ > objects_) {
      forgotten_ = reference.id;
      return Ok();
    }
    awaited_ += known_.contains(reference.id) ? 0U : 1U;
  }
  known_[reference.id].expected |= BitOf(reference.type);
  return Ok();
}

Status PackCheck::AddSpecialFile(const git::SpecialFile& file) {
  const MutexLock lock(mutex_);
  special_files_.insert(file);
  if (special_files_.size() > 2 * added_ + kFurtherIdsMax) {
    return Error(Code::kInvalidArgument,
                 "the pack names too many versions of .gitmodules and .gitattributes");
  }
  return Ok();
}

Result<std::optional<git::ObjectType>> PackCheck::FindOutside(const git::ObjectId& id) const {
  if (const git::Object* const pending = pending_ ? pending_(id) : nullptr) {
    return std::optional(pending->type);
  }
  return QUORATE_TRY(context_.reader.FindHead(id)).transform([](const ObjectHead& head) {
    return head.type;
  });
}

std::size_t PackCheck::ids() const {
  const MutexLock lock(mutex_);
  return known_.size();
}

Result<PackCheck::Remaining> PackCheck::Finish() {
  const MutexLock lock(mutex_);
  const bool lacks_empty_tree = QUORATE_TRY(CheckReferences());
  return Remaining{.special_files = QUORATE_TRY(ListUnapproved()),
                   .lacks_empty_tree = lacks_empty_tree};
}

// Returns whether the empty tree is needed and missing.
Result<bool> PackCheck::CheckReferences() {
  // In sorted order, the same pack always gets the same refusal.
  std::vector<git::ObjectId> open;
  for (const auto& [id, known] : known_) {
    if (!known.type || !CheckType(id, known.expected, *known.type)) {
      open.push_back(id);
    }
  }
  std::ranges::sort(open);
  bool lacks_empty_tree = false;
  for (const git::ObjectId& id : open) {
    const Known& known = known_.at(id);
    std::optional<git::ObjectType> type = known.type ? known.type : QUORATE_TRY(FindOutside(id));
    if (!type && id == git::EmptyObject(context_.format, git::ObjectType::kTree)) {
      lacks_empty_tree = true;
      type = git::ObjectType::kTree;
    }
    if (!type) {
      return NotReceived(id);
    }
    QUORATE_TRY(CheckType(id, known.expected, *type));
  }
  // Another push may have brought the awaited objects meanwhile.
  return forgotten_ ? Result<bool>(NotReceived(*forgotten_)) : lacks_empty_tree;
}

Result<std::vector<UnapprovedFile>> PackCheck::ListUnapproved() {
  std::vector<UnapprovedFile> unapproved;
  const Approvals approvals(*context_.cache, levels_);
  for (const git::SpecialFile& file : special_files_) {
    const auto known = known_.find(file.id);
    const bool is_in_pack = known != known_.end() && known->second.type;
    // A submodule of that name needs no object here, but another store may have had it approved.
    const bool is_blob = (is_in_pack ? known->second.type : QUORATE_TRY(FindOutside(file.id))) ==
                         git::ObjectType::kBlob;
    if (!is_blob || !approvals.Contains(file)) {
      unapproved.push_back({.file = file, .is_blob = is_blob});
    }
  }
  return unapproved;
}

}  // namespace quorate::objects::internal
