// Recognizes the addresses of the page's views (page/common/addresses.js). Pure.
//
// The text alone decides, so the answer does not reveal which repositories exist.
#pragma once

#include <cstdint>
#include <string_view>

namespace quorate::http {

enum class PageAddress : std::uint8_t {
  kNone,
  kBareName,   // /NAME or /NAME/. A download or a route of Git LFS with the same path comes first.
  kExplicit,   // /NAME.git, /NAME.git/, /NAME.git/-/VIEW or /-/VIEW
  kForgeLink,  // Such as /NAME/blob/main/FILE, if the whole path cannot be a name.
};

PageAddress ClassifyPageAddress(std::string_view path);

// Whether a name at the start of the path is followed by the view of a forge (page/browse/forge_links.js).
bool HasForgeView(std::string_view path);

}  // namespace quorate::http
