// Compares requests with the messages in proto/gitaly/. Safe from any thread.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace quorate::gitlab {

// The newest release of GitLab with which proto/gitaly/ was compared.
inline constexpr int kKnownMajorVersion = 19;
inline constexpr int kKnownMinorVersion = 5;

inline constexpr std::size_t kUnknownPartsMax = 16;

// Returns the first fields and enum values of a request that the schema lacks, at any depth: "field 9 of User", or
// "value 7 of GetTreeEntriesRequest.sort". Reserved numbers count as known, because Gitaly ignores them too.
// Stops at malformed bytes, which the handler refuses. `rpc` is "Service/Method".
std::set<std::string> FindUnknownParts(std::string_view rpc, std::string_view request);

}  // namespace quorate::gitlab
