#include "objects/internal/files/dropped_objects.h"

#include <algorithm>
#include <iterator>
#include <mutex>

#include "base/bytes.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {
namespace {

constexpr std::string_view kFirstBytes =
    "quorate dropped 1\n";  // Then the entry (8), and the names.

}  // namespace

Status DroppedObjects::Load() {
  const Result<std::string> text = files_.ReadFile(path_);
  if (!text && text.error().code() == Code::kNotFound) {
    return Ok();
  }
  QUORATE_TRY(text);
  constexpr std::size_t kHead = kFirstBytes.size() + 8;
  if (!text->starts_with(kFirstBytes) || text->size() < kHead ||
      (text->size() - kHead) % git::RawSize(format_) != 0) {
    return Error(Code::kCorruption, path_ + " cannot be read");
  }
  const std::unique_lock lock(mutex_);
  newest_ = Lsn{ReadBigEndian64(std::string_view(*text).substr(kFirstBytes.size()))};
  names_ = NameSet(format_, text->substr(kHead));
  any_ = !names_.empty();
  return Ok();
}

bool DroppedObjects::Contains(const git::ObjectId& id) const {
  if (!any_) {
    return false;
  }
  const std::shared_lock lock(mutex_);
  return names_.Contains(id) && !returned_.contains(id.raw());
}

std::string DroppedObjects::Names() const {
  const std::shared_lock lock(mutex_);
  if (returned_.empty()) {
    return names_.names();
  }
  std::string left;
  for (std::size_t i = 0; i < names_.count(); ++i) {
    if (!returned_.contains(names_.At(i))) {
      left += names_.At(i);
    }
  }
  return left;
}

Lsn DroppedObjects::newest() const {
  const std::shared_lock lock(mutex_);
  return newest_;
}

void DroppedObjects::Add(Lsn lsn, std::string_view names) {
  const std::string before = Names();
  const std::size_t size = git::RawSize(format_);
  std::string merged;
  merged.reserve(before.size() + names.size());
  std::string_view a = before;
  std::string_view b = names;
  while (!a.empty() || !b.empty()) {
    const bool from_a = b.empty() || (!a.empty() && a.substr(0, size) <= b.substr(0, size));
    const std::string_view next = (from_a ? a : b).substr(0, size);
    if (!b.empty() && b.substr(0, size) == next) {
      b.remove_prefix(size);
    }
    if (!a.empty() && a.substr(0, size) == next) {
      a.remove_prefix(size);
    }
    merged += next;
  }
  const std::unique_lock lock(mutex_);
  names_ = NameSet(format_, std::move(merged));
  returned_.clear();
  newest_ = std::max(newest_, lsn);
  changed_ = true;
  any_ = !names_.empty();
}

void DroppedObjects::Return(const git::ObjectId& id) {
  if (!any_) {
    return;
  }
  const std::unique_lock lock(mutex_);
  if (names_.Contains(id)) {
    changed_ = returned_.emplace(id.raw()).second || changed_;
  }
}

void DroppedObjects::Forget(Lsn newest) {
  const std::unique_lock lock(mutex_);
  if (newest_ <= newest && any_) {
    names_ = NameSet(format_);
    returned_.clear();
    changed_ = true;
    any_ = false;
  }
}

Status DroppedObjects::Save() {
  const MutexLock saving(saving_);
  std::string text(kFirstBytes);
  {
    const std::unique_lock lock(mutex_);
    if (!changed_) {
      return Ok();
    }
    changed_ = false;
    AppendBigEndian64(text, newest_.value);
  }
  text += Names();
  const bool is_empty = text.size() == kFirstBytes.size() + 8;
  Status saved = inventory_.WriteInfoFile(kDroppedFile, is_empty ? std::string_view() : text);
  if (!saved) {
    const std::unique_lock lock(mutex_);
    changed_ = true;
  }
  return saved;
}

}  // namespace quorate::objects::internal
