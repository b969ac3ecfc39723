// Finds where REV ends in REV/PATH. Both may contain slashes.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "query/common/repo.h"
#include "service/read/visible_commit.h"

namespace quorate::http {

struct UrlRevision {
  git::ObjectId commit;
  std::string path;
};

// REV is `first`, perhaps with some segments of `rest`, and the others are the path. A full id, HEAD
// and a name that begins with "refs/" mean only themselves. Otherwise a tag wins, then a branch, then
// `first` as any revision. kNotFound: none of them is a commit that the caller may name.
Result<UrlRevision> ResolveUrlRevision(query::Repo& repo, service::MayName may_name,
                                       const std::string& first, std::string_view rest);

}  // namespace quorate::http
