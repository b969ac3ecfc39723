// Puts the files of Git LFS into archives. GitLab stores them itself, so `git archive` runs this program as a filter that
// loads each one.
#pragma once

#include <string_view>

#include "gitlab/options.h"
#include "query/processes/git_tools.h"

namespace quorate::gitlab {

// The only argument of the program for that.
inline constexpr std::string_view kLfsFilterArgument = "--gitlab-lfs-filter";

void UseLfsFilter(const RailsOptions& rails, std::string_view gl_repository,
                  query::ArchiveOptions& archive);

// Filters all files of one archive: it replaces the pointers that GitLab knows. Returns the exit code.
int RunLfsFilter();

}  // namespace quorate::gitlab
