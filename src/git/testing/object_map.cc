#include "git/testing/object_map.h"

#include <fmt/format.h>

#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::git {

ObjectId ObjectMap::Add(ObjectType type, std::string content) {
  const ObjectId id = IdOf(ObjectFormat::kSha1, type, content);
  objects_.emplace(id, Object{type, std::move(content)});
  return id;
}

ObjectId ObjectMap::Bury(ObjectId tree, std::size_t depth) {
  for (std::size_t i = 0; i < depth; ++i) {
    tree = Tree({{"40000", "d", tree}});
  }
  return tree;
}

ObjectId ObjectMap::Repeat(const std::string& mode, const ObjectId& id, std::size_t count,
                           const std::string& prefix) {
  std::vector<TreeItem> items;
  items.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    items.push_back({mode, fmt::format("{}{:06}", prefix, i), id});
  }
  return Tree(items);
}

Result<std::optional<Object>> ObjectMap::Find(const ObjectId& id) const {
  const auto found = objects_.find(id);
  if (found == objects_.end()) {
    return std::optional<Object>();
  }
  if (found->second.content.size() > kParsedObjectBytesMax) {
    return Error(Code::kResourceExhausted, "object " + id.ToHex() + " is too large");
  }
  return std::optional(found->second);
}

}  // namespace quorate::git
