// Finds where REV ends in REV/PATH. Both may contain slashes.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "query/common/repo.h"
#include "service/read/visible_commit.h"

namespace quorate::http {

struct UrlRevision {
  git::ObjectId commit;
  std::string path;
  std::string ref{};  // Empty: REV is another kind of revision.
};

using IsProtectedRef = std::function<Result<bool>(const std::string& ref)>;

// REV is `first`, perhaps with some segments of `rest`, and the others are the path. A full id, HEAD
// and a name that begins with "refs/" mean only themselves. Otherwise a tag wins, then a branch, then
// `first` as any revision. kNotFound: none of them is a commit that the caller may name.
//
// A tag main/bin must not replace bin/install.sh of the branch main. So a protected branch that has the file wins over a
// tag with another name.
//
// REV may also have Gitea's forms: branch/NAME, tag/NAME and commit/ID.
Result<UrlRevision> ResolveUrlRevision(query::Repo& repo, service::MayName may_name,
                                       const std::string& first, std::string_view rest,
                                       const IsProtectedRef& is_protected);

}  // namespace quorate::http
