# cmake -DPAGE=src/http/page -DHIGHLIGHT_JS=highlight.min.js -DOPENAPI=docs/openapi.yaml -DOUTPUT=page_files.cc -P QuorateEmbed.cmake
# Defines the constants of http/page_files.h.
set(definitions "")

# embed(NAME PATTERN...): joins the files. A string literal compiles much faster than an array of numbers.
function(embed name)
  set(joined "")
  foreach(pattern ${ARGN})
    file(GLOB files ${pattern})
    if(NOT files)
      message(FATAL_ERROR "no file matches ${pattern}")
    endif()
    foreach(file ${files})
      file(READ ${file} content)
      string(APPEND joined "${content}\n")
    endforeach()
  endforeach()
  string(APPEND definitions "constexpr std::string_view ${name} = R\"quorate_page(${joined})quorate_page\"sv;\n\n")
  set(definitions "${definitions}" PARENT_SCOPE)
endfunction()

embed(kPageHtml ${PAGE}/index.html)
embed(kPageCss ${PAGE}/style/*.css)
embed(kPageJs ${PAGE}/common/*.js ${PAGE}/server/*.js)
embed(kBrowseJs ${PAGE}/browse/*.js)
embed(kAccountJs ${PAGE}/account/*.js ${PAGE}/manage/*.js)
embed(kHighlightJs ${HIGHLIGHT_JS} ${PAGE}/worker/*.js)
embed(kOpenApiYaml ${OPENAPI})

string(SHA256 digest "${definitions}")
string(SUBSTRING ${digest} 0 12 digest)
file(WRITE ${OUTPUT} "// Made by cmake/QuorateEmbed.cmake.
#include \"http/page_files.h\"

namespace quorate::http {

using namespace std::string_view_literals;

${definitions}constexpr std::string_view kPageDigest = \"${digest}\";

}  // namespace quorate::http
")
