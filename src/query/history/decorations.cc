#include "query/history/decorations.h"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "query/common/glob.h"

namespace quorate::query {

Result<Decorations> FindDecorations(Repo& repo, std::vector<std::string> patterns) {
  const bool with_head = std::erase(patterns, "HEAD") > 0;
  std::map<std::string, ObjectId, std::greater<>> refs;
  for (std::string& pattern : patterns) {
    pattern.insert(0, pattern.starts_with("refs/") ? "" : "refs/");
    if (pattern.ends_with('/')) {
      pattern.pop_back();
    }
    QUORATE_TRY(repo.host().ForEachRef(LiteralPrefix(pattern), "", [&](const Ref& ref) {
      if (IsLiteral(pattern) ? ref.name == pattern || ref.name[pattern.size()] == '/'
                             : MatchesGlob(pattern, ref.name, {.paths = false})) {
        refs.emplace(ref.name, ref.peeled.value_or(ref.id));
      }
      return repo.Step();
    }));
  }
  Decorations decorations;
  if (const std::optional<Ref> head =
          with_head ? QUORATE_TRY(repo.host().FindRef("HEAD")) : std::nullopt) {
    decorations[head->id] = {"HEAD"};
    if (const auto branch = refs.extract(QUORATE_TRY(repo.host().HeadTarget()))) {
      decorations[head->id].push_back(branch.key());
    }
  }
  for (const auto& [name, id] : refs) {
    decorations[id].push_back(name);
  }
  return decorations;
}

}  // namespace quorate::query
