// Attributes: what the .gitattributes files of a tree say about paths, as in gitattributes(5).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/repo.h"

namespace quorate::query {

struct Attribute {
  enum class State : std::uint8_t { kUnspecified, kSet, kUnset, kValue };

  State state = State::kUnspecified;
  std::string value{};
};

// Reads each file once, when a path first needs it. Ignores a file that is larger than 1 MiB.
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
  using Settings = std::vector<std::pair<std::string, Attribute>>;
  struct Rule {
    std::string pattern;
    Settings settings;
  };

  Result<const std::vector<Rule>*> RulesIn(std::string_view folder);
  void Apply(const Settings& settings, Values& values) const;

  Repo& repo_;
  const ObjectId tree_;
  std::map<std::string, std::vector<Rule>, std::less<>> rules_;  // By folder.
  std::map<std::string, Settings, std::less<>> macros_;
};

// Gives a process the attributes of HEAD.
Status UseAttributes(Repo& repo, GitCommand& command);

}  // namespace quorate::query
