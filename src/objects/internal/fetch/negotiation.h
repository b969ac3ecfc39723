// Writes what precedes the pack in the answer to a stateless fetch: acknowledgements and shallow commits.
// It follows gitprotocol-v2 and gitprotocol-pack, and upload-pack.c of Git 2.39 where they are silent.
#pragma once

#include <string>

#include "base/result.h"
#include "git/protocol/fetch_arguments.h"
#include "objects/internal/fetch/commit_walk.h"

namespace quorate::objects::internal {

// Gives the haves and the shallow commits to `commits`, which has the wants. Returns whether a pack
// follows, and then the history of `commits` is cut. Fails like CommitWalk.
Result<bool> Negotiate(const git::FetchArguments& arguments, CommitWalk& commits, std::string& out);

}  // namespace quorate::objects::internal
