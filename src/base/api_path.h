// The paths of a repository in the JSON API.
//
// A path names a repository as NAME.git, with plain slashes, because proxies refuse or decode %2F.
#pragma once

#include <string>
#include <string_view>

namespace quorate {

// Percent-encodes `text` but keeps its slashes, unless a proxy would merge or resolve its segments.
std::string EncodePathSegments(std::string_view text);

// "/api/v1/repositories/team/tool.git/log" for "team/tool" and "log". `resource` is encoded already, and may
// have a query. If it is empty or only a query, the path names the repository itself.
std::string RepositoryApiPath(std::string_view name, std::string_view resource = "");

}  // namespace quorate
