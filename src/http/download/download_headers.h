// Reads and writes the headers of downloads. Pure.
#pragma once

#include <string>
#include <string_view>

namespace quorate::http {

// The media type of a picture by the ending of its name; empty for other files.
std::string_view PictureTypeOf(std::string_view file_name);

// The value of Content-Disposition (RFC 6266). Some clients read only `filename`, which is percent-encoded.
std::string ContentDisposition(std::string_view file_name, bool is_inline);

// Whether a value of If-None-Match names `entity_tag`, which has its quotes.
bool ListsEntityTag(std::string_view header, std::string_view entity_tag);

}  // namespace quorate::http
