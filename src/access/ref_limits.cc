#include "access/ref_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>

#include "base/bytes.h"
#include "base/field_error.h"
#include "git/ref_name.h"
#include "git/rules/ref_protection.h"

namespace quorate::access {

Status CheckRefLimits(const std::vector<std::string>& patterns, Level level) {
  constexpr std::size_t kPatternsMax = 32;
  constexpr std::size_t kPatternBytesMax = 2048;  // A forwarded request has them in a header.
  if (level != Level::kWrite) {
    // An administrator could write any reference through a mirror, or change the rules.
    return FieldError("refs", "a token with \"refs\" must have the level write");
  }
  if (patterns.empty()) {
    return FieldError("refs", "\"refs\" needs a pattern. A token of the level read writes nothing");
  }
  std::size_t bytes = 0;
  for (const std::string& pattern : patterns) {
    std::string sample = pattern;
    std::ranges::replace(sample, '*', 'x');
    if (!pattern.starts_with("refs/") || !git::IsValidRefName(sample)) {
      return FieldError("refs", fmt::format("'{}' in \"refs\" is no pattern of full names, such as "
                                            "refs/heads/main or refs/heads/agent/*",
                                            Printable(pattern)));
    }
    bytes += pattern.size();
  }
  if (patterns.size() > kPatternsMax || bytes > kPatternBytesMax) {
    return FieldError("refs", fmt::format("\"refs\" has at most {} patterns, of {} bytes together",
                                          kPatternsMax, kPatternBytesMax));
  }
  return Ok();
}

bool IsWithinRefLimits(const std::vector<std::string>& patterns, std::string_view ref) {
  return patterns.empty() || std::ranges::any_of(patterns, [ref](const std::string& pattern) {
           return git::RefProtection{.pattern = pattern}.Matches(ref);
         });
}

}  // namespace quorate::access
