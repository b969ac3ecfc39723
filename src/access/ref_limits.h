// The patterns that limit which references a token may write. "*" stands for any text, also with slashes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/names.h"
#include "base/result.h"

namespace quorate::access {

// Returns a FieldError() for "refs" unless a token of this level can have these patterns.
Status CheckRefLimits(const std::vector<std::string>& patterns, Level level);

// A token without patterns may write all references.
bool IsWithinRefLimits(const std::vector<std::string>& patterns, std::string_view ref);

}  // namespace quorate::access
