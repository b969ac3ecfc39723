#include "service/read/visible_commit.h"

#include <optional>
#include <string>
#include <string_view>

#include "query/history/ref_list.h"
#include "query/history/revision.h"

namespace quorate::service {
namespace {

// A fetch can name what visible references reach, and usually any full id. Abbreviations could be guessed.
Result<bool> IsVisibleCommit(query::Repo& repo, const std::string& name,
                             const git::ObjectId& commit, MayName may_name) {
  const bool is_id = git::ObjectId::FromHex(repo.format(), name).has_value();
  if (may_name == MayName::kAll || (is_id && may_name == MayName::kFullIds)) {
    return true;
  }
  for (const char* prefix : {"", "refs/heads/", "refs/tags/"}) {
    if (!is_id && QUORATE_TRY(repo.host().FindRef(prefix + name))) {
      return true;
    }
  }
  bool is_reached = false;
  QUORATE_TRY(query::UntilEnough(query::ListRefs(
      repo, {.contains = commit}, [&is_reached](const query::Ref& /*ref*/) -> Status {
        is_reached = true;
        return query::Enough();
      })));
  return is_reached;
}

}  // namespace

// What a suffix leads to would tell of the commit before it, so that one must be visible.
Result<std::optional<git::ObjectId>> FindVisibleCommit(query::Repo& repo, std::string_view revision,
                                                       MayName may_name) {
  if (revision.contains(':')) {
    return std::optional<git::ObjectId>();
  }
  const std::string name(revision.substr(0, revision.find_first_of("~^")));
  const std::optional<git::ObjectId> first =
      QUORATE_TRY(query::ResolveAs(repo, name, git::ObjectType::kCommit));
  if (!first || !QUORATE_TRY(IsVisibleCommit(repo, name, *first, may_name))) {
    return std::optional<git::ObjectId>();
  }
  return name == revision ? first : query::ResolveAs(repo, revision, git::ObjectType::kCommit);
}

}  // namespace quorate::service
