// Turns the failures of Git and `ssh` into one line that names the cause and the command that cures it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "access/mirrors.h"

namespace quorate::mirror {

// "`quorate mirror set team/tool old OPTIONS`"
std::string SetCommand(std::string_view repository, const access::Mirror& mirror,
                       std::string_view options);

// Returns `failure` itself if no remedy is known.
std::string WithRemedy(const std::string& failure, std::string_view repository,
                       const access::Mirror& mirror);

// `location` is where the other server has redirected a request for info/refs. Returns the URL of that repository if it is
// the mirror's own with ".git" added, or else "".
std::string UrlToFollow(const std::string& url, const std::string& location);
// For any other redirect. The result has no user and no query of `location`.
std::string DescribeRedirect(int status, const std::string& location, std::string_view repository,
                             const access::Mirror& mirror);

}  // namespace quorate::mirror
