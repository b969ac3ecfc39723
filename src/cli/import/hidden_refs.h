// Carries the hideRefs settings of a source over to the server.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/import/git_folder.h"
#include "cli/import/listing.h"
#include "git/rules/hidden_refs.h"

namespace quorate::cli {

// The values of transfer.hideRefs, uploadpack.hideRefs and receive.hideRefs, by their canonical names. No list is empty.
using HideRules = std::map<std::string, std::vector<std::string>>;

bool IsHideVariable(std::string_view name);

// Returns rules with which the server hides what Git hides when it serves `folder`, whose references are `refs`.
Result<HideRules> ReadHideRules(const GitFolder& folder, const RefIds& refs);

// Returns `stored` with the rules of `source` that it lacks. The stored values come last, so they decide.
HideRules MergeHideRules(HideRules stored, const HideRules& source);

git::HiddenRefs HiddenFromFetches(const HideRules& rules);

}  // namespace quorate::cli
