// Copies the LFS files of a history in the direction of a mirror, with constant memory.
#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"
#include "mirror/run.h"

namespace quorate::mirror {

struct History {
  service::ScratchRepository& scratch;
  std::string_view name;  // Of a repository in `scratch`.
  // Writes ID and ^ID, one a line: the whole mirrored history, or only what the run adds to it.
  std::function<Status(bool is_whole, const query::Sink& input)> feed;
  const RefValues& theirs;
};

// Counts the files in `outcome`, and treats faults as git::LfsFault describes. It records the missing files, so call it
// before references move. The files that were copied stay after an error, so the next run continues. Blocks.
Status CopyLfsFiles(Run& run, cluster::Repository& repository, const History& history,
                    Outcome& outcome);

// Makes the outcome partial if `missing` has a file that the source has not lost.
void NoteUncopiedFiles(const MissingFiles& missing, Outcome& outcome);

}  // namespace quorate::mirror
