// Attributes: what the .gitattributes files of a tree say about paths, as in gitattributes(5).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/common/growing_charge.h"
#include "query/common/repo.h"
#include "query/files/tree.h"

namespace quorate::query {

struct Attribute {
  enum class State : std::uint8_t { kUnspecified, kSet, kUnset, kValue };

  State state = State::kUnspecified;
  std::string value{};
};

// Keeps the texts of the files that recent paths have needed, and parses only the lines that match. Ignores
// a file that is larger than 1 MiB.
class Attributes {
 public:
  Attributes(Repo& repo, const ObjectId& tree) : repo_(repo), tree_(tree) {}
  // Those of HEAD, which apply to the diffs of all commits.
  static Result<Attributes> OfHead(Repo& repo);

  using Values = std::map<std::string, Attribute, std::less<>>;
  // The paths need not exist.
  Result<Values> FindAll(std::string_view path);
  Result<Attribute> Find(std::string_view path, std::string_view name);

 private:
  // The folders of the path that exist and have a file: the length of each with its slash, and its file.
  Result<std::vector<std::pair<std::size_t, ObjectId>>> FilesAbove(std::string_view path);
  Result<std::optional<Entry>> FindChild(const ObjectId& tree, std::string_view name);
  Result<objects::SharedObject> ReadFile(const ObjectId& blob);
  Status LoadMacros();
  Status Apply(std::string_view text, Values& values, GrowingCharge& charge) const;

  Repo& repo_;
  const ObjectId tree_;
  // Each of these two is emptied when it is full.
  std::map<std::pair<ObjectId, std::string>, std::optional<Entry>> children_;
  std::map<ObjectId, objects::SharedObject> files_;
  std::size_t children_bytes_ = 0;
  std::size_t files_bytes_ = 0;
  std::map<std::string, std::string, std::less<>> macros_;
  GrowingCharge macros_charge_;
};

// Gives a process the attributes of HEAD.
Status UseAttributes(Repo& repo, GitCommand& command);
Status UseAttributesOf(Repo& repo, const ObjectId& tree, GitCommand& command);

}  // namespace quorate::query
