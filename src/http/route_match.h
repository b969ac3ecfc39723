// Finds the row of the route table for a request. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/download/download_path.h"
#include "http/git/http_path.h"
#include "http/routes.h"

namespace quorate::http {

struct RouteMatch {
  const Route* route = nullptr;  // Null: the resource has no such method.
  std::string allowed{};         // Then its methods, as in the header Allow.
  std::string repository{};      // A valid name, or empty.
  std::vector<std::string> arguments{};
};

// Matches every request except those of Git, LFS and downloads. The routes of the API that release 0.4.0 documents
// without ".git" match in that spelling too.
//   kNotFound         no row has this path
//   kInvalidArgument  an escape is malformed, or no repository can have this name
Result<RouteMatch> MatchRoute(std::string_view method, std::string_view path,
                              std::string_view query);

// For the paths below NAME[.git]/info/lfs. Fails like MatchRoute().
Result<RouteMatch> MatchLfsRoute(std::string_view method, std::string_view path);

// kInvalidArgument: as MatchRoute(), or the path has a NUL.
Result<RouteMatch> MatchDownloadRoute(std::string_view method, const DownloadPath& path);

RouteMatch MatchGitRoute(std::string_view method, GitTarget target);

}  // namespace quorate::http
