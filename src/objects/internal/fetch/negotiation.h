// Negotiate() writes the part of the answer to a stateless fetch that precedes the pack: acknowledgements and shallow
// commits. It follows gitprotocol-v2 and gitprotocol-pack, and upload-pack.c of Git 2.39 where those are silent.
#pragma once

#include <string>

#include "base/result.h"
#include "git/protocol/fetch_arguments.h"
#include "objects/internal/fetch/commit_walk.h"

namespace quorate::objects::internal {

// Adds the haves and the shallow commits to `commits`, which already has the wants. Returns whether a pack follows. If
// one does, the call has cut the history of `commits` with CommitWalk::Cut(). Fails like CommitWalk.
Result<bool> Negotiate(const git::FetchArguments& arguments, CommitWalk& commits, std::string& out);

}  // namespace quorate::objects::internal
