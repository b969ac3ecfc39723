#include "query/history/ref_commits.h"

#include <functional>
#include <span>
#include <string_view>
#include <vector>

namespace quorate::query {

Status ForEachRefWithParents(
    Repo& repo, std::span<const std::string_view> prefixes,
    const std::function<Status(const Ref& ref, const std::vector<ObjectId>& ids)>& visit) {
  for (const std::string_view prefix : prefixes) {
    QUORATE_TRY(repo.host().ForEachRef(prefix, "", [&](const Ref& ref) -> Status {
      QUORATE_TRY(repo.Step());
      std::vector<ObjectId> ids;
      if (QUORATE_TRY(repo.ReadInfo(ref.id)).type == ObjectType::kCommit) {
        ids = QUORATE_TRY(repo.ReadLinks(ref.id)).parents;
      }
      ids.push_back(ref.id);
      return visit(ref, ids);
    }));
  }
  return Ok();
}

}  // namespace quorate::query
