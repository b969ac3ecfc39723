// Where the links of a document in a repository lead.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::query {

// All members are empty for a refused scheme, and for a path that leaves the repository.
struct LinkTarget {
  std::string url{};  // Begins with "http://", "https://" or "mailto:", in any case.
  std::optional<std::string> path{};  // Clean, and from the top of the repository.
  std::string fragment{};
};
LinkTarget ResolveDocumentLink(std::string_view link, std::string_view folder);

// The fragment that names a heading: its letters in lower case, digits, "_" and "-", with "-" for each space.
std::string SlugOfHeading(std::string_view text);

}  // namespace quorate::query
