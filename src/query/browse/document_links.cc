#include "query/browse/document_links.h"

#include <absl/strings/ascii.h>

#include <clocale>
#include <cwctype>

#include "base/percent.h"
#include "base/to_utf8.h"
#include "base/utf8.h"
#include "query/files/decoding.h"
#include "query/files/tree.h"

namespace quorate::query {
namespace {

::locale_t MakeLocaleOfLetters() {
  ::locale_t unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return unicode != nullptr ? unicode : ::newlocale(LC_CTYPE_MASK, "C", nullptr);
}

std::string WithoutOuterSpace(std::string_view text) {
  std::string inner(text);
  absl::StripAsciiWhitespace(&inner);
  return inner;
}

}  // namespace

LinkTarget ResolveDocumentLink(std::string_view link, std::string_view folder) {
  const std::string text = WithoutOuterSpace(link);
  if (text == "#") {  // HTML gives both the same meaning.
    return {.fragment = "top"};
  }
  if (text.starts_with("//")) {
    return {.url = "https:" + text};
  }
  if (text.find(':') < text.find_first_of("/?#")) {
    const std::string lower = absl::AsciiStrToLower(text);
    const bool is_allowed = lower.starts_with("http://") || lower.starts_with("https://") ||
                            lower.starts_with("mailto:");
    return {.url = is_allowed ? text : ""};
  }
  std::string_view fragment = text;
  std::string_view with_query = TakeLine(fragment, '#');
  const std::string path = PercentDecodeLeniently(TakeLine(with_query, '?'));
  LinkTarget target{.fragment = DecodeName(PercentDecodeLeniently(fragment))};
  if (path.empty()) {
    return target;
  }
  target.path = CleanPath(path.starts_with('/') ? path.substr(1) : JoinPath(folder, path));
  return target.path ? target : LinkTarget();
}

std::string SlugOfHeading(std::string_view text) {
  static ::locale_t locale = MakeLocaleOfLetters();
  static const ::wctype_t marks = ::wctype_l("combining", locale);
  std::wstring slug;
  while (!text.empty()) {
    const std::optional<char32_t> point = TakeCodePoint(text);
    if (!point) {
      text.remove_prefix(1);
    } else if (*point == ' ' || *point == '-') {
      slug += L'-';
    } else if (*point == '_' || ::iswalnum_l(*point, locale) != 0 ||
               ::iswctype_l(*point, marks, locale) != 0) {
      slug += static_cast<wchar_t>(::towlower_l(*point, locale));
    }
  }
  return ToUtf8({reinterpret_cast<const char*>(slug.data()), slug.size() * sizeof(wchar_t)},
                "WCHAR_T");
}

}  // namespace quorate::query
