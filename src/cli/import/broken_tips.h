// Finds the references of a source whose history is broken, in little more than one walk of that history. Blocks.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "cli/import/git_folder.h"
#include "cli/import/listing.h"

namespace quorate::cli {

// Takes the input of `git rev-list --stdin`, and fails if an object of these revisions is broken.
using CheckRevisions = std::function<Status(const std::string& revisions)>;

// Skips them in `listing`, with the reason.
void SkipBrokenTips(const GitFolder& folder, const CheckRevisions& check, RefListing& listing);

}  // namespace quorate::cli
