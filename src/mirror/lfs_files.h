// Copies the LFS files of a history in the direction of a mirror, with constant memory.
#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"
#include "mirror/run.h"

namespace quorate::mirror {

struct History {
  service::ScratchRepository& scratch;
  std::string_view name;                                 // Of a repository in `scratch`.
  std::function<Status(const query::Sink& input)> feed;  // Writes ID and ^ID, one a line.
};

// Counts the files in `outcome`. A file that the sending side does not have is a warning there, not an error. The files
// that were copied stay after an error, so the next run continues. Blocks.
Status CopyLfsFiles(Run& run, cluster::Repository& repository, const History& history,
                    Outcome& outcome);

}  // namespace quorate::mirror
