// Has `git log` do the walks that WalkCommits() cannot do in process.
#pragma once

#include <string>

#include "query/history/walk.h"

namespace quorate::query {

Status AskGitForLog(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                    const Visit<Walked>& visit);

// Returns the name that `git log --follow` takes for the file before `commit`, which has added it
// as `path`. That is `path` itself if no other file is similar enough.
Result<std::string> AskGitForFormerPath(Repo& repo, const ObjectId& commit,
                                        const std::string& path);

}  // namespace quorate::query
