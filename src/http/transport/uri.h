// Parses URIs and media types in request headers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::http {

// Returns the path and query of a request target, "/a?b" of "http://host/a?b". Some proxies send
// such a URL. Returns nothing if `target` is neither a path nor a URL.
std::optional<std::string_view> OriginForm(std::string_view target);

// Ignores the case of ASCII letters.
bool EqualsIgnoringCase(std::string_view left, std::string_view right);

// Returns the decoded value of the first `name=value` in a query. Returns nothing if it is missing
// or malformed.
std::optional<std::string> FindQueryValue(std::string_view query, std::string_view name);
// The same with "+" as a space, as forms and most libraries encode it.
std::optional<std::string> FindFormValue(std::string_view query, std::string_view name);

// Returns nothing unless all of `text` is a decimal number.
std::optional<std::uint64_t> ParseNumber(std::string_view text);

// Returns the media type of a Content-Type header in lower case, without parameters.
std::string MediaType(std::string_view content_type);

// Whether the value of Accept-Encoding names gzip with a weight above zero (RFC 9110, 12.5.3).
bool AcceptsGzip(std::string_view codings);

// Whether the value of Accept names application/json, and rules out lines of JSON. Libraries such as axios
// send "application/json, */*" unasked, and their users expect the lines.
bool WantsJsonDocument(std::string_view accept);

}  // namespace quorate::http
