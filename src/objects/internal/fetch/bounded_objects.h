// BoundedObjects: reads objects for one fetch, until a limit on their number or size is reached.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/fetch_source.h"

namespace quorate::objects::internal {

// Used by one thread. Each function fails with kResourceExhausted at a limit, and otherwise like the source.
class BoundedObjects {
 public:
  // `source` outlives this object.
  BoundedObjects(FetchSource& source, std::uint32_t objects_max, std::uint64_t bytes_max)
      : source_(source),
        objects_left_(objects_max),
        steps_left_(kStepsPerObject * objects_max),
        bytes_left_(bytes_max) {}

  BoundedObjects(const BoundedObjects&) = delete;
  BoundedObjects& operator=(const BoundedObjects&) = delete;

  // Counts an object that the fetch keeps track of.
  Status CountObject();
  // Counts work that reads nothing and keeps nothing.
  Status CountSteps(std::uint64_t steps);
  // Allows at most this many further objects.
  void LowerLimit(std::uint32_t objects_max) {
    objects_left_ = std::min(objects_left_, objects_max);
  }

  // These count only bytes. kNotFound: the object does not exist, or has another type.
  Result<SharedObject> Read(const git::ObjectId& id, git::ObjectType type);
  Result<git::ObjectType> ReadType(const git::ObjectId& id);
  // Returns nullopt if the object does not exist. kInvalidArgument: it is not a commit.
  Result<std::optional<git::CommitLinks>> FindCommit(const git::ObjectId& id);

  FetchSource& source() { return source_; }

 private:
  static constexpr std::uint64_t kStepsPerObject = 32;

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id);

  FetchSource& source_;
  std::uint32_t objects_left_;
  std::uint64_t steps_left_;
  std::uint64_t bytes_left_;
};

}  // namespace quorate::objects::internal
