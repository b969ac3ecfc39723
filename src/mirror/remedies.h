// Turns the failures of Git and `ssh` into one line that names the cause and the field of the mirror that cures it. Pure.
#pragma once

#include <string>

#include "access/mirrors.h"

namespace quorate::mirror {

// Returns `failure` itself if no remedy is known.
std::string WithRemedy(const std::string& failure, const access::Mirror& mirror);

// `location` is where the other server has redirected a request for info/refs. Returns the URL of that repository if it is
// the mirror's own with ".git" added, or else "".
std::string UrlToFollow(const std::string& url, const std::string& location);
// For any other redirect. The result has no user and no query of `location`.
std::string DescribeRedirect(int status, const std::string& location, const access::Mirror& mirror);

}  // namespace quorate::mirror
