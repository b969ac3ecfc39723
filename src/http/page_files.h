// The files of the page for browsers. cmake/QuorateEmbed.cmake defines them from src/http/page/.
#pragma once

#include <string_view>

namespace quorate::http {

extern const std::string_view kPageHtml;
extern const std::string_view kPageCss;
extern const std::string_view kPageJs;
extern const std::string_view kBrowseJs;
extern const std::string_view kAccountJs;
extern const std::string_view kHighlightJs;
extern const std::string_view kOpenApiYaml;  // docs/openapi.yaml

// Changes whenever one of the files changes.
extern const std::string_view kPageDigest;

}  // namespace quorate::http
