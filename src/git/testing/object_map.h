// Objects in memory, for tests of code that reads trees and commits.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "git/testing/pack_builder.h"

namespace quorate::git {

class ObjectMap {
 public:
  ObjectId Add(ObjectType type, std::string content);
  ObjectId Blob(const std::string& content) { return Add(ObjectType::kBlob, content); }
  ObjectId Tree(const std::vector<TreeItem>& items) {
    return Add(ObjectType::kTree, TreeContent(items));
  }
  ObjectId Commit(const CommitFields& fields) {
    return Add(ObjectType::kCommit, CommitContent(fields));
  }

  // Returns a tree that has `tree` below `depth` folders named "d".
  ObjectId Bury(ObjectId tree, std::size_t depth);
  // Returns a tree that has one object under `count` names, which begin with `prefix`.
  ObjectId Repeat(const std::string& mode, const ObjectId& id, std::size_t count,
                  const std::string& prefix = "");

  // kResourceExhausted: the object has more than kParsedObjectBytesMax.
  Result<std::optional<Object>> Find(const ObjectId& id) const;
  const std::map<ObjectId, Object>& all() const { return objects_; }

 private:
  std::map<ObjectId, Object> objects_;
};

}  // namespace quorate::git
