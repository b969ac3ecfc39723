// The client's side of receive-pack, as far as an import needs it. Pure.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/import/plan.h"

namespace quorate::cli {

// The commands and push options, which come before the pack. `fsck` has texts ID=LEVEL.
std::string RenderImportCommands(std::span<const RefMove> moves, std::string_view format,
                                 const std::vector<std::string>& fsck);

// Returns the reason for each name that the server has refused.
//   kUnavailable        the answer is incomplete, or the same push may succeed later
//   kResourceExhausted  the pack is too large
//   kInvalidArgument    the pack was refused for another reason
Result<std::map<std::string, std::string>> ParseImportAnswer(std::string_view answer,
                                                             std::span<const RefMove> moves);

}  // namespace quorate::cli
