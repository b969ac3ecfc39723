#include "objects/internal/files/origin.h"

#include <fmt/format.h>

#include <sstream>

#include "objects/object_store.h"

namespace quorate::objects::internal {
namespace {

constexpr std::string_view kFirstLine = "quorate origin 1\n";
constexpr std::string_view kInheritedObjects = "strangers";
constexpr std::string_view kClean = "clean";

}  // namespace

Status Origin::Load() {
  const Result<std::string> text = files_.ReadFile(path_);
  if (!text && text.error().code() == Code::kNotFound) {
    return Ok();
  }
  QUORATE_TRY(text);
  std::istringstream words(text->substr(std::min(kFirstLine.size(), text->size())));
  std::string state;
  const MutexLock lock(mutex_);
  if (!text->starts_with(kFirstLine) || !(words >> partition_.value >> lsn_.value >> state) ||
      (state != kInheritedObjects && state != kClean)) {
    return Error(Code::kCorruption, path_ + " cannot be read");
  }
  has_inherited_objects_ = state == kInheritedObjects;
  return Ok();
}

Status Origin::Set(PartitionId partition, Lsn lsn) {
  const MutexLock writing(writing_);
  has_inherited_objects_ = true;
  QUORATE_TRY(Write(partition, lsn));
  const MutexLock lock(mutex_);
  partition_ = partition;
  lsn_ = lsn;
  return Ok();
}

bool Origin::Is(PartitionId partition, Lsn lsn) const {
  const MutexLock lock(mutex_);
  return partition_ == partition && lsn_ == lsn;
}

PartitionId Origin::partition() const {
  const MutexLock lock(mutex_);
  return partition_;
}

void Origin::SetClean() {
  if (has_inherited_objects_.exchange(false)) {
    changed_ = true;
  }
}

Status Origin::Save() {
  const MutexLock writing(writing_);
  if (!changed_.exchange(false)) {
    return Ok();
  }
  MutexLock lock(mutex_);
  const PartitionId partition = partition_;
  const Lsn lsn = lsn_;
  lock.Unlock();
  Status written = Write(partition, lsn);
  if (!written) {
    changed_ = true;
  }
  return written;
}

Status Origin::Write(PartitionId partition, Lsn lsn) {
  return inventory_.WriteInfoFile(
      kOriginFile, fmt::format("{}{} {} {}\n", kFirstLine, partition.value, lsn.value,
                               has_inherited_objects_ ? kInheritedObjects : kClean));
}

}  // namespace quorate::objects::internal
