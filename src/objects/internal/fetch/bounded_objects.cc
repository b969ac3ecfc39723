#include "objects/internal/fetch/bounded_objects.h"

#include <memory>
#include <string>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::objects::internal {

Status BoundedObjects::CountObject() {
  constexpr std::uint64_t kMemoryPerObject = 300;
  QUORATE_TRY(CountIndexed(1));
  return CountMemory(kMemoryPerObject);
}

// So the work of a large fetch is bounded by the size of its answer.
Status BoundedObjects::CountIndexed(std::uint32_t objects) {
  constexpr std::uint64_t kReadBytesPerObject = 64 << 10;
  if (objects > objects_left_) {
    return Error(Code::kResourceExhausted, "more objects than are read in process")
        .WithDetail(std::make_shared<TooManyFetchObjects>());
  }
  objects_left_ -= objects;
  if (limits_.is_large) {
    steps_left_ += objects * kStepsPerObject;
    bytes_left_ = std::min(bytes_left_ + objects * kReadBytesPerObject, limits_.bytes_max);
  }
  return Ok();
}

Status BoundedObjects::CountMemory(std::uint64_t bytes) {
  memory_ += bytes;
  if (memory_ > limits_.memory_max) {
    return Error(Code::kResourceExhausted, "more memory than the fetch was given")
        .WithDetail(std::make_shared<TooMuchFetchMemory>());
  }
  return Ok();
}

Status BoundedObjects::CountSteps(std::uint64_t steps) {
  if (limits_.cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the fetch was cancelled");
  }
  if (steps > steps_left_) {
    return Error(Code::kResourceExhausted, "more work than is done in process");
  }
  steps_left_ -= steps;
  return Ok();
}

Result<std::optional<SharedObject>> BoundedObjects::Find(const git::ObjectId& id) {
  QUORATE_TRY(CountSteps(1));
  std::optional<SharedObject> object =
      QUORATE_TRY(source_.Find(id, std::min(bytes_left_, git::kParsedObjectBytesMax)));
  // Unpacking a byte of a base costs less than parsing and comparing one.
  bytes_left_ -= std::min(bytes_left_, object ? object->content.size() + object->work / 4 : 0);
  return object;
}

Result<SharedObject> BoundedObjects::Read(const git::ObjectId& id, git::ObjectType type) {
  std::optional<SharedObject> object = QUORATE_TRY(Find(id));
  if (!object || object->type != type) {
    return Error(Code::kNotFound,
                 std::string(git::TypeName(type)) + " " + id.ToHex() + " is missing");
  }
  return *std::move(object);
}

Result<ObjectHead> BoundedObjects::ReadHead(const git::ObjectId& id) {
  QUORATE_TRY(CountSteps(1));
  const std::optional<ObjectHead> head = QUORATE_TRY(source_.FindHead(id));
  if (!head) {
    return Error(Code::kNotFound, "object " + id.ToHex() + " does not exist");
  }
  return *head;
}

Result<std::optional<git::CommitLinks>> BoundedObjects::FindCommit(const git::ObjectId& id) {
  if (std::optional<git::CommitLinks> commit = source_.FindInGraph(id)) {
    QUORATE_TRY(CountSteps(commit->parents.size()));
    return commit;
  }
  const std::optional<SharedObject> object = QUORATE_TRY(Find(id));
  if (!object) {
    return std::optional<git::CommitLinks>();
  }
  if (object->type != git::ObjectType::kCommit) {
    return Error(Code::kInvalidArgument, "object " + id.ToHex() + " is not a commit");
  }
  git::CommitLinks links = QUORATE_TRY(git::ParseCommitLinks(id.format(), object->content));
  QUORATE_TRY(CountSteps(links.parents.size()));
  return std::optional(std::move(links));
}

}  // namespace quorate::objects::internal
