// Resolves the names of gitrevisions(7) that stand for one object.
//
// It knows ids and their abbreviations, references, the output of `git describe`, the suffixes ^N, ~N and ^{...}, and
// REVISION:PATH. A server has no reflog, index or upstream, so the forms for these name nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "query/common/repo.h"

namespace quorate::query {

// Nothing: there is no such object, or the abbreviation fits several.
Result<std::optional<ObjectId>> Resolve(Repo& repo, std::string_view revision);
// Like REVISION^{TYPE}.
Result<std::optional<ObjectId>> ResolveAs(Repo& repo, std::string_view revision, ObjectType type);
// The same, with UnknownRevision() in place of nothing.
Result<ObjectId> Require(Repo& repo, std::string_view revision, ObjectType type);

// The reference that a full or short name stands for, or HEAD.
Result<std::optional<Ref>> FindRefNamed(Repo& repo, std::string_view name);

// The branch that HEAD names if it exists, else main, master or the first branch. Empty if there is none.
Result<std::string> FindDefaultBranch(Repo& repo);

}  // namespace quorate::query
