// Has `git log` do the walks that WalkCommits() cannot do in process.
#pragma once

#include "query/history/walk.h"

namespace quorate::query {

Status AskGitForLog(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                    const Visit<Walked>& visit);

}  // namespace quorate::query
