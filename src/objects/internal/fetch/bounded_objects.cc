#include "objects/internal/fetch/bounded_objects.h"

#include <string>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::objects::internal {

Status BoundedObjects::CountObject() {
  if (objects_left_ == 0) {
    return Error(Code::kResourceExhausted, "more objects than are read in process");
  }
  objects_left_ -= 1;
  return Ok();
}

Status BoundedObjects::CountSteps(std::uint64_t steps) {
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
  const Result<std::optional<SharedObject>> object = Find(id);
  if (!object) {
    return object.error();
  }
  if (!object->has_value() || (*object)->type != type) {
    return Error(Code::kNotFound,
                 std::string(git::TypeName(type)) + " " + id.ToHex() + " is missing");
  }
  return **object;
}

Result<git::ObjectType> BoundedObjects::ReadType(const git::ObjectId& id) {
  QUORATE_TRY(CountSteps(1));
  const std::optional<ObjectHead> head = QUORATE_TRY(source_.FindHead(id));
  if (!head) {
    return Error(Code::kNotFound, "object " + id.ToHex() + " does not exist");
  }
  return head->type;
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
