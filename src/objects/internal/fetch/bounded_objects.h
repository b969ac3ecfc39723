// BoundedObjects reads objects for one fetch, and counts the work until one of the FetchLimits is reached.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/fetch_limits.h"
#include "objects/fetch_source.h"

namespace quorate::objects::internal {

// Used by one thread. Each function fails with kResourceExhausted at a limit, and otherwise like the source.
class BoundedObjects {
 public:
  // `source` must outlive this object.
  BoundedObjects(FetchSource& source, const FetchLimits& limits)
      : source_(source),
        limits_(limits),
        objects_left_(limits.objects_max),
        steps_left_(kStepsPerObject * std::min(limits.objects_max, kPrepaidObjectsMax)),
        bytes_left_(limits.bytes_max) {}

  BoundedObjects(const BoundedObjects&) = delete;
  BoundedObjects& operator=(const BoundedObjects&) = delete;

  // Counts an object that the fetch tracks by its id.
  Status CountObject();
  // Counts objects of the bitmap index, which take one bit each.
  Status CountIndexed(std::uint32_t objects);
  Status CountMemory(std::uint64_t bytes);
  // Counts work that reads nothing and keeps nothing.
  Status CountSteps(std::uint64_t steps);
  // Allows at most this many further objects.
  void LowerLimit(std::uint32_t objects_max) {
    objects_left_ = std::min(objects_left_, objects_max);
  }

  // These functions count the bytes read, but not the object. They fail with kNotFound if the object does not exist, or
  // has another type.
  Result<SharedObject> Read(const git::ObjectId& id, git::ObjectType type);
  Result<ObjectHead> ReadHead(const git::ObjectId& id);
  // Returns the links of a commit, or nullopt if the object does not exist. Fails with kInvalidArgument if it is not a
  // commit.
  Result<std::optional<git::CommitLinks>> FindCommit(const git::ObjectId& id);

  FetchSource& source() { return source_; }
  std::uint64_t memory_bytes() const { return memory_; }

 private:
  static constexpr std::uint64_t kStepsPerObject = 32;
  static constexpr std::uint32_t kPrepaidObjectsMax = 250'000;

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id);

  FetchSource& source_;
  const FetchLimits limits_;
  std::uint64_t memory_ = 0;
  std::uint32_t objects_left_;
  std::uint64_t steps_left_;
  std::uint64_t bytes_left_;
};

}  // namespace quorate::objects::internal
